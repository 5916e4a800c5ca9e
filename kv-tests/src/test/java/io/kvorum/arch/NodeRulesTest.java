// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import io.kvorum.api.ReplicatedKv;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** One client and one protocol in kv-raft, and its API apart from the rest. */
final class NodeRulesTest {

  private static final String INTERNAL = "io.kvorum.raft.internal.";
  private static final JavaClasses RAFT =
      new ClassFileImporter()
          .withImportOption(new DoNotIncludeTests())
          .importPackages("io.kvorum.raft");

  /** From the bottom up. A package uses only those of earlier lines. */
  private static final List<String> LAYERS =
      List.of(
          "runtime",
          "net.protocol net.tls",
          "net.legacy",
          "net.rpc",
          "group.log",
          "group.raft group.clock",
          "group.member group.write group.read group.maintenance",
          "group.watch group.blob",
          "group.disk",
          "group.health",
          "backup",
          "client.txn",
          "client",
          "client.remote",
          "node.service",
          "node.bootstrap",
          "node.replica",
          "node",
          "ratis",
          "cluster.placement",
          "cluster.shard",
          "cluster cluster.admin",
          "cluster.services");

  @Test
  void eachPackageUsesOnlyThoseBelowIt() {
    List<String> upward =
        RAFT.stream()
            .filter(type -> layerOf(type).isPresent())
            .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
            .filter(
                use ->
                    !use.getOriginClass()
                        .getPackageName()
                        .equals(use.getTargetClass().getBaseComponentType().getPackageName()))
            .filter(
                use ->
                    layerOf(use.getTargetClass().getBaseComponentType()).orElse(-1)
                        >= layerOf(use.getOriginClass()).orElseThrow())
            .map(Dependency::getDescription)
            .toList();
    assertThat(upward).isEmpty();
  }

  /* Empty outside the internal packages. */
  private static Optional<Integer> layerOf(JavaClass type) {
    if (!type.getPackageName().startsWith(INTERNAL)) {
      return Optional.empty();
    }
    String name = type.getPackageName().substring(INTERNAL.length());
    return Optional.of(
        IntStream.range(0, LAYERS.size())
            .filter(i -> List.of(LAYERS.get(i).split(" ", -1)).contains(name))
            .findFirst()
            .orElseThrow(() -> new AssertionError("package " + name + " is in no layer")));
  }

  @Test
  void onlyTheEntryPointsChooseRatis() {
    noClasses()
        .that()
        .resideOutsideOfPackages(INTERNAL + "ratis", INTERNAL + "group.log")
        .should()
        .dependOnClassesThat(
            resideInAPackage("org.apache.ratis..")
                .and(resideOutsideOfPackage("org.apache.ratis.thirdparty..")))
        .check(RAFT);
    classes()
        .that()
        .resideInAPackage(INTERNAL + "ratis")
        .should()
        .onlyHaveDependentClassesThat()
        .resideInAnyPackage(INTERNAL + "ratis", "io.kvorum.raft")
        .check(RAFT);
  }

  @Test
  void thereIsOneClient() {
    classes()
        .that()
        .implement(ReplicatedKv.class)
        .should()
        .haveFullyQualifiedName(INTERNAL + "client.KvClient")
        .check(RAFT);
  }

  @Test
  void onlyCodeOfUsersRunsOnTheirThreads() {
    noClasses()
        .that()
        .doNotHaveFullyQualifiedName(INTERNAL + "client.Transactions")
        .should()
        .callMethod(INTERNAL + "runtime.CallThreads", "users")
        .check(RAFT);
  }

  @Test
  void theRemoteSideNeedsNoStoreAndNoReplica() {
    noClasses()
        .that()
        .resideInAnyPackage(
            INTERNAL + "client",
            INTERNAL + "client.remote",
            INTERNAL + "cluster.admin",
            INTERNAL + "net.protocol")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.kvorum.store.rocks..", INTERNAL + "node.replica")
        .check(RAFT);
  }

  @Test
  void aNodeAndItsReplicasKnowNothingOfShardingPlacementOrBackups() {
    noClasses()
        .that()
        .resideInAnyPackage(INTERNAL + "node", INTERNAL + "node.replica")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            INTERNAL + "cluster.shard",
            INTERNAL + "cluster.placement",
            INTERNAL + "cluster",
            INTERNAL + "backup",
            INTERNAL + "cluster.services")
        .check(RAFT);
  }

  @Test
  void theCommandReachesNodesOnlyThroughTheClient() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            INTERNAL + "net.rpc", INTERNAL + "net.protocol", INTERNAL + "net.legacy")
        .check(
            new ClassFileImporter()
                .withImportOption(new DoNotIncludeTests())
                .importPackages("io.kvorum.cli"));
  }

  @Test
  void onlyTheTransportKnowsTheReleasedGrammars() {
    classes()
        .that()
        .resideInAPackage(INTERNAL + "net.legacy")
        .should()
        .onlyHaveDependentClassesThat()
        .resideInAnyPackage(INTERNAL + "net.legacy", INTERNAL + "net.rpc")
        .check(RAFT);
  }

  @Test
  void onlyTheProtocolTestsTheTypeOfAnAnswer() {
    Set<String> testing =
        RAFT.stream()
            .flatMap(type -> type.getInstanceofChecks().stream())
            .filter(
                check -> check.getRawType().isAssignableTo(INTERNAL + "net.protocol.PeerAnswer"))
            .map(check -> check.getOwner().getOwner().getPackageName())
            .collect(Collectors.toSet());

    assertThat(testing)
        .containsOnly(INTERNAL + "net.protocol", INTERNAL + "net.legacy", INTERNAL + "net.rpc");
  }

  @Test
  void allThatUsersMayNotCallIsInternal() {
    classes()
        .that()
        .resideOutsideOfPackage(INTERNAL + ".")
        .should()
        .resideInAnyPackage("io.kvorum.raft", "io.kvorum.raft.observe", "io.kvorum.raft.backup")
        .check(RAFT);
  }

  @Test
  void theSignaturesForUsersNameNothingInternal() {
    List<String> leaks =
        RAFT.stream()
            .filter(type -> !isInternal(type) && isPublic(type))
            .flatMap(type -> type.getCodeUnits().stream())
            .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
            .filter(
                member ->
                    member.getAllInvolvedRawTypes().stream().anyMatch(NodeRulesTest::isInternal))
            .map(JavaCodeUnit::getFullName)
            .toList();

    // Released, and left out of the Javadoc.
    assertThat(leaks).containsExactly("io.kvorum.raft.TlsOptions.transport()");
  }

  private static boolean isInternal(JavaClass type) {
    return type.getName().contains(".internal.") || type.getName().startsWith("io.kvorum.fsm.");
  }

  private static boolean isPublic(JavaClass type) {
    return type.getModifiers().contains(JavaModifier.PUBLIC)
        && type.getEnclosingClass().map(NodeRulesTest::isPublic).orElse(true);
  }
}
