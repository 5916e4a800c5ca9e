// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.junit.ArchTest;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.raft.internal.client.KvClient;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An application may wrap a store or a transaction, and the wrapper silently fails each test for a
 * class or a side interface. So code outside kv-raft asks for their {@code internals()} instead.
 *
 * <p>ArchUnit sees no casts. A cast to a class of kv-raft shows in the call that follows it.
 */
final class WrapperRules {

  private static final Set<String> ALLOWED =
      Stream.of(ReplicatedKv.class, Transaction.class)
          .map(Class::getName)
          .collect(Collectors.toSet());

  @ArchTest
  void noCodeTestsTheClassOfAStoreOrTransaction(JavaClasses product) {
    assertThat(breaches(product))
        .containsOnly(
            "GuardedKv tests for GuardedKv",
            "ReadOnlyKv tests for ReadOnlyKv"); // no application gets one, so none wraps it
  }

  @ArchTest
  void plantedTestsAndCastsAreFound(JavaClasses product) {
    JavaClasses planted =
        new ClassFileImporter()
            .importClasses(Planted.class, Side.class, SidedTransaction.class, KvClient.class);

    assertThat(breaches(planted))
        .containsExactlyInAnyOrder(
            "Planted tests for KvClient", "Planted tests for Side", "Planted calls KvClient");
  }

  private static List<String> breaches(JavaClasses classes) {
    return classes.that(resideOutsideOfPackage("io.kvorum.raft..")).stream()
        .flatMap(type -> breachesOf(type).map(what -> type.getSimpleName() + " " + what))
        .toList();
  }

  private static Stream<String> breachesOf(JavaClass type) {
    return Stream.concat(
        type.getInstanceofChecks().stream()
            .map(check -> check.getRawType())
            .filter(WrapperRules::tellsStoresApart)
            .map(tested -> "tests for " + tested.getSimpleName()),
        type.getAccessesFromSelf().stream()
            .map(access -> access.getTargetOwner())
            .filter(
                owner -> owner.getName().startsWith("io.kvorum.raft.") && tellsStoresApart(owner))
            .map(owner -> "calls " + owner.getSimpleName()));
  }

  private static boolean tellsStoresApart(JavaClass type) {
    return type.getName().startsWith("io.kvorum.")
        && !ALLOWED.contains(type.getName())
        && Stream.concat(Stream.of(type), type.getAllSubclasses().stream())
            .anyMatch(each ->
                each.isAssignableTo(ReplicatedKv.class) || each.isAssignableTo(Transaction.class));
  }

  interface Side {}

  abstract static class SidedTransaction implements Transaction, Side {}

  interface Planted {

    default boolean tests(ReplicatedKv kv, Transaction tx) {
      return kv instanceof KvClient || tx instanceof Side;
    }

    default boolean casts(ReplicatedKv kv) {
      return ((KvClient) kv).guards().isEmpty();
    }
  }
}
