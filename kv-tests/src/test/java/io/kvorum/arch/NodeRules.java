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
import com.tngtech.archunit.core.domain.JavaPackage;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.DefaultRead;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** One client and one protocol in kv-raft, and its API apart from the rest. */
final class NodeRules {

  private static final String INTERNAL = "io.kvorum.raft.internal.";

  /** From the bottom up. A package uses only those of earlier lines. */
  private static final List<String> LAYERS =
      List.of(
          "runtime",
          "net net.protocol net.tls",
          "net.rpc",
          "group group.log",
          "group.raft group.clock",
          "group.rules group.turns",
          "group.member group.write group.read group.maintenance",
          "group.watch group.blob",
          "group.disk",
          "group.health",
          "backup.storage",
          "backup.format",
          "backup.folder",
          "backup",
          "client.group",
          "client.txn client.owners",
          "client",
          "client.remote",
          "node.service",
          "node.resources",
          "node.membership",
          "node.health",
          "node.replica",
          "node.startup",
          "node",
          "ratis",
          "cluster.placement",
          "cluster.shard.routes",
          "cluster.shard.commits",
          "cluster.shard.reads cluster.shard.moves",
          "cluster.shard",
          "cluster cluster.admin",
          "cluster.diagnosis cluster.restore",
          "cluster.services",
          "tools");

  @ArchTest
  void eachPackageUsesOnlyThoseBelowIt(JavaClasses product) {
    List<String> upward =
        raft(product).stream()
            .filter(type -> layerOf(type).isPresent())
            .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
            .filter(use ->
                !use.getOriginClass()
                    .getPackageName()
                    .equals(use.getTargetClass().getBaseComponentType().getPackageName()))
            .filter(use ->
                layerOf(use.getTargetClass().getBaseComponentType()).orElse(-1)
                    >= layerOf(use.getOriginClass()).orElseThrow())
            .map(Dependency::getDescription)
            .toList();
    assertThat(upward).isEmpty();
  }

  /** An import that serves only a comment or a constant leaves no dependency in the class file. */
  @ArchTest
  void noImportRunsUpTheLayers(JavaClasses product) throws IOException {
    Pattern imports = Pattern.compile("(?m)^import (?:static )?(io\\.kvorum[a-z.]+)\\.[A-Z]");
    List<String> upward = new ArrayList<>();
    for (JavaClass type : raft(product)) {
      Path source = Path.of("../kv-raft/src/main/java", type.getName().replace('.', '/') + ".java");
      if (type.isTopLevelClass() && layerOf(type).isPresent()) {
        imports
            .matcher(Files.readString(source))
            .results()
            .map(found -> found.group(1))
            .filter(used -> !used.equals(type.getPackageName()))
            .filter(used -> layerOf(used).orElse(-1) >= layerOf(type).orElseThrow())
            .forEach(used -> upward.add(type.getName() + " imports from " + used));
      }
    }
    assertThat(upward).isEmpty();
  }

  /** The page draws a layer as a line with its name and, in brackets, its subpackages. */
  @ArchTest
  void theArchitecturePageShowsTheseLayers(JavaClasses product) throws IOException {
    List<String> layers = new ArrayList<>();
    Set<String> packages = new HashSet<>();
    Matcher line =
        Pattern.compile("(?m)^  (\\w+)/ +(?:\\[(.*?)])?")
            .matcher(Files.readString(ArchitectureTest.PAGE));
    while (line.find()) {
      layers.add(0, line.group(1));
      packages.add(INTERNAL + line.group(1));
      if (line.group(2) != null) {
        for (String nested : line.group(2).split(" ", -1)) {
          packages.add(INTERNAL + line.group(1) + "." + nested);
        }
      }
    }

    assertThat(LAYERS.stream().flatMap(Pattern.compile(" ")::splitAsStream))
        .map(name -> layers.indexOf(name.replaceFirst("[.].*", "")))
        .doesNotContain(-1)
        .isSorted();
    assertThat(product.getPackage("io.kvorum.raft.internal").getSubpackagesInTree())
        .map(JavaPackage::getName)
        .containsExactlyInAnyOrderElementsOf(packages);
  }

  private static JavaClasses raft(JavaClasses product) {
    return product.that(resideInAPackage("io.kvorum.raft.."));
  }

  /* Empty outside the internal packages. */
  private static Optional<Integer> layerOf(JavaClass type) {
    return layerOf(type.getPackageName());
  }

  private static Optional<Integer> layerOf(String packageName) {
    if (!packageName.startsWith(INTERNAL)) {
      return Optional.empty();
    }
    String name = packageName.substring(INTERNAL.length());
    return Optional.of(
        IntStream.range(0, LAYERS.size())
            .filter(i -> List.of(LAYERS.get(i).split(" ", -1)).contains(name))
            .findFirst()
            .orElseThrow(() -> new AssertionError("package " + name + " is in no layer")));
  }

  @ArchTest
  void onlyTheEntryPointsChooseRatis(JavaClasses product) {
    noClasses()
        .that()
        .resideOutsideOfPackages(INTERNAL + "ratis", INTERNAL + "group.log")
        .should()
        .dependOnClassesThat(
            resideInAPackage("org.apache.ratis..")
                .and(resideOutsideOfPackage("org.apache.ratis.thirdparty..")))
        .check(raft(product));
    noClasses()
        .that()
        .resideOutsideOfPackages(INTERNAL + "ratis", INTERNAL + "tools", "io.kvorum.raft")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(INTERNAL + "ratis")
        .check(raft(product));
  }

  @ArchTest
  void thereIsOneClient(JavaClasses product) {
    classes()
        .that()
        .implement(ReplicatedKv.class)
        .should()
        .haveFullyQualifiedName(INTERNAL + "client.KvClient")
        .check(raft(product));
  }

  @ArchTest
  void onlyCodeOfUsersRunsOnTheirThreads(JavaClasses product) {
    noClasses()
        .that()
        .doNotHaveFullyQualifiedName(INTERNAL + "client.Transactions")
        .should()
        .callMethod(INTERNAL + "runtime.CallThreads", "users")
        .check(raft(product));
  }

  @ArchTest
  void theRemoteSideNeedsNoStoreAndNoReplica(JavaClasses product) {
    noClasses()
        .that()
        .resideInAnyPackage(
            INTERNAL + "client..",
            INTERNAL + "cluster.admin",
            INTERNAL + "tools",
            INTERNAL + "net.protocol")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.kvorum.store.rocks..", INTERNAL + "node.replica")
        .check(raft(product));
  }

  @ArchTest
  void aNodeAndItsReplicasKnowNothingOfShardingPlacementOrBackups(JavaClasses product) {
    noClasses()
        .that()
        .resideInAnyPackage(
            INTERNAL + "node",
            INTERNAL + "node.startup",
            INTERNAL + "node.replica",
            INTERNAL + "node.membership",
            INTERNAL + "node.health")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            INTERNAL + "cluster.shard..",
            INTERNAL + "cluster.placement",
            INTERNAL + "cluster",
            INTERNAL + "backup..",
            INTERNAL + "cluster.services")
        .check(raft(product));
  }

  @ArchTest
  void theCommandAndTheStarterUseOneInternalPackage(JavaClasses product) {
    noClasses()
        .that()
        .resideInAnyPackage("io.kvorum.cli..", "io.kvorum.spring..")
        .should()
        .dependOnClassesThat(
            resideInAPackage(INTERNAL + ".").and(resideOutsideOfPackage(INTERNAL + "tools")))
        .check(product);
  }

  @ArchTest
  void onlyTheProtocolTestsTheTypeOfAnAnswer(JavaClasses product) {
    Set<String> testing =
        raft(product).stream()
            .flatMap(type -> type.getInstanceofChecks().stream())
            .filter(
                check -> check.getRawType().isAssignableTo(INTERNAL + "net.protocol.PeerAnswer"))
            .map(check -> check.getOwner().getOwner().getPackageName())
            .collect(Collectors.toSet());

    assertThat(testing).containsOnly(INTERNAL + "net.protocol", INTERNAL + "net.rpc");
  }

  @ArchTest
  void allThatUsersMayNotCallIsInternal(JavaClasses product) {
    classes()
        .that()
        .resideOutsideOfPackage(INTERNAL + ".")
        .should()
        .resideInAnyPackage("io.kvorum.raft", "io.kvorum.raft.observe", "io.kvorum.raft.backup")
        .check(raft(product));
  }

  @ArchTest
  void theSignaturesForUsersNameNothingInternal(JavaClasses product) {
    List<String> leaks =
        raft(product).stream()
            .filter(type -> !isInternal(type) && isPublic(type))
            .flatMap(type -> type.getCodeUnits().stream())
            .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
            .filter(
                member -> member.getAllInvolvedRawTypes().stream().anyMatch(NodeRules::isInternal))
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
        && type.getEnclosingClass().map(NodeRules::isPublic).orElse(true);
  }

  @ArchTest
  static final ArchRule ONLY_READ_KIND_COMPARES_OPTIONS_BY_IDENTITY =
      noClasses()
          .that()
          .resideInAPackage("io.kvorum.raft..")
          .and()
          .doNotHaveSimpleName("ReadKind")
          .should()
          .callMethod(DefaultRead.class, "is", ReadOptions.class);
}
