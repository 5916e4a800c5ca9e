// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RaftBatch;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Only a write that the Raft log can replay may skip its fsync, so only the state machine may use
 * the raft family: every method of a store with "Raft" in its name, and all of {@link RaftBatch}.
 */
final class RaftFamilyRules {

  /** The stores implement the family, and the benchmarks measure it. */
  private static final String ALLOWED =
      "io[.]kvorum[.](fsm[.]apply[.]EntryBatch([$].*)?|(fsm[.]interpret|store|bench)[.].*)";

  @ArchTest
  static final ArchRule ONLY_THE_STATE_MACHINE_USES_IT =
      noClasses()
          .that()
          .haveNameNotMatching(ALLOWED)
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "it is of the raft family", RaftFamilyRules::isOfTheFamily));

  private static boolean isOfTheFamily(JavaAccess<?> access) {
    if (access.getOrigin().getModifiers().contains(JavaModifier.BRIDGE)) {
      return false; // written by the compiler; the method behind it is checked
    }
    JavaClass owner = access.getTargetOwner();
    return owner.isAssignableTo(RaftBatch.class)
        || (owner.isAssignableTo(MvccStore.class) && access.getName().contains("Raft"));
  }

  @ArchTest
  void plantedCallsAndMethodReferencesAreFound(JavaClasses product) {
    JavaClasses planted = new ClassFileImporter().importClasses(Planted.class);

    assertThatThrownBy(() -> ONLY_THE_STATE_MACHINE_USES_IT.check(planted))
        .hasMessageContainingAll(
            "(5 times)",
            "applyMutationsRaft",
            "deletePrefixAtRaft",
            "putLargeRaft",
            "openRaftBatch",
            "deleteRecords");
  }

  /** A view of a store is not exempt. */
  interface Planted extends MvccStore {

    default void calls(RaftBatch batch, byte[] key, LargeReference large) {
      applyMutationsRaft(LogPosition.NONE, List.of(), List.of(), 1, 1);
      batch.putLargeRaft(key, large, 1, 0);
      deleteAt(key, 1); // of the direct family
    }

    default Runnable lambda(MvccStore store, byte[] prefix) {
      return () -> store.deletePrefixAtRaft(LogPosition.NONE, prefix, null, 1);
    }

    default Supplier<RaftBatch> boundReference(CheckpointableStore store) {
      return store::openRaftBatch;
    }

    default BiConsumer<RaftBatch, KeyRange> unboundReference() {
      return RaftBatch::deleteRecords;
    }
  }
}
