// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.io.IOException;
import java.nio.file.Files;

/** Who may depend on whom. */
final class ModuleRules {

  @ArchTest
  void theArchitecturePageShowsEachModule(JavaClasses product) throws IOException {
    assertThat(Files.readAllLines(ArchitectureTest.PAGE))
        .filteredOn(line -> line.matches("kv-[\\w-]+/ .*"))
        .map(line -> line.substring(0, line.indexOf('/')))
        .containsExactlyInAnyOrderElementsOf(ArchitectureTest.modules());
  }

  @ArchTest
  static final ArchRule ARROWS_RUN_ONE_WAY =
      layeredArchitecture()
          .consideringOnlyDependenciesInAnyPackage("io.kvorum..")
          .layer("api")
          .definedBy("io.kvorum.api..")
          .layer("store")
          .definedBy("io.kvorum.store..")
          .layer("fsm")
          .definedBy("io.kvorum.fsm..")
          .layer("raft")
          .definedBy("io.kvorum.raft..")
          .layer("metrics")
          .definedBy("io.kvorum.metrics..")
          .layer("s3")
          .definedBy("io.kvorum.s3..")
          .layer("testkit")
          .definedBy("io.kvorum.testkit..")
          .layer("records")
          .definedBy("io.kvorum.records..")
          .layer("spring")
          .definedBy("io.kvorum.spring..")
          .layer("cli")
          .definedBy("io.kvorum.cli..")
          .layer("bench")
          .definedBy("io.kvorum.bench..")
          .whereLayer("api")
          .mayNotAccessAnyLayer()
          .whereLayer("store")
          .mayOnlyAccessLayers("api")
          .whereLayer("fsm")
          .mayOnlyAccessLayers("api", "store")
          .whereLayer("raft")
          .mayOnlyAccessLayers("api", "store", "fsm")
          .whereLayer("metrics")
          .mayOnlyAccessLayers("api", "raft", "records")
          .whereLayer("s3")
          .mayOnlyAccessLayers("api", "raft")
          .whereLayer("testkit")
          .mayOnlyAccessLayers("api", "store", "fsm", "raft")
          .whereLayer("records")
          .mayOnlyAccessLayers("api")
          .whereLayer("spring")
          .mayOnlyAccessLayers("api", "store", "raft", "metrics", "s3", "testkit", "records")
          .whereLayer("cli")
          .mayOnlyAccessLayers("api", "store", "fsm", "raft", "s3", "testkit", "records")
          .whereLayer("bench")
          .mayNotBeAccessedByAnyLayer()
          .ensureAllClassesAreContainedInArchitecture();

  @ArchTest
  static final ArchRule THE_PARTS_OF_RECORDS_DEPEND_ONE_WAY =
      layeredArchitecture()
          .consideringOnlyDependenciesInAnyPackage("io.kvorum..")
          .layer("api")
          .definedBy("io.kvorum.records")
          .layer("schema")
          .definedBy("io.kvorum.records.internal.schema")
          .layer("table")
          .definedBy("io.kvorum.records.internal.table")
          .layer("queue")
          .definedBy("io.kvorum.records.internal.queue")
          .layer("tools")
          .definedBy("io.kvorum.records.internal.tools")
          .layer("other modules")
          .definedBy("io.kvorum.cli..", "io.kvorum.metrics..", "io.kvorum.spring..")
          .whereLayer("schema")
          .mayOnlyBeAccessedByLayers("api", "table", "queue", "tools")
          .whereLayer("table")
          .mayOnlyBeAccessedByLayers("api", "tools")
          .whereLayer("queue")
          .mayOnlyBeAccessedByLayers("api", "tools")
          .whereLayer("tools")
          .mayOnlyBeAccessedByLayers("other modules");

  @ArchTest
  static final ArchRule API_STANDS_ALONE =
      classes()
          .that()
          .resideInAPackage("io.kvorum.api..")
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage(
              "io.kvorum.api..", "java..", "org.jspecify.annotations..", "org.slf4j");

  @ArchTest
  static final ArchRule ALL_LOGS_GO_THROUGH_SLF4J =
      noClasses().should().dependOnClassesThat().belongToAnyOf(System.Logger.class);

  /**
   * A host may bring SLF4J 1.7, so the product keeps to these members, which both versions have.
   */
  @ArchTest
  static final ArchRule SLF4J_1_7_IS_ENOUGH =
      noClasses()
          .should()
          .accessTargetWhere(
              describe(
                  "a member of SLF4J that is not known to be in 1.7",
                  access ->
                      access.getTargetOwner().getName().startsWith("org.slf4j.")
                          && !(access.getTargetOwner().getSimpleName() + "." + access.getName())
                              .matches(
                                  "Logger[.](trace|debug|info|warn|error|is[A-Z][a-z]+Enabled)"
                                      + "|I?LoggerFactory[.]get(Logger|ILoggerFactory)"
                                      + "|Level[.]([A-Z]+|name|ordinal|values)|\\w+[.]getClass")));

  @ArchTest
  static final ArchRule ONLY_THE_STORE_KNOWS_ROCKSDB =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kvorum.store..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.rocksdb..")
          .because("native objects have one owner");

  @ArchTest
  static final ArchRule ONLY_ONE_MODULE_KNOWS_THE_AWS_SDK =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kvorum.s3")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("software.amazon..");

  /** Each store that keeps the promises of CheckpointableStore will do; its tests run on two. */
  @ArchTest
  static final ArchRule THE_STATE_MACHINE_KNOWS_NO_STORE =
      noClasses()
          .that()
          .resideInAPackage("io.kvorum.fsm..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.kvorum.store.*..")
          .because("of kv-store it uses the files that outlive a power loss, and nothing else");

  @ArchTest
  static final ArchRule ONLY_FSM_AND_RAFT_KNOW_RATIS =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.kvorum.fsm..", "io.kvorum.raft..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.ratis..");

  @ArchTest
  static final ArchRule NO_CYCLES_BETWEEN_PACKAGES =
      slices()
          .matching("io.kvorum.(**)")
          .should()
          .beFreeOfCycles()
          // The types for users of backups are a facade of their implementation.
          .ignoreDependency(
              resideInAPackage("io.kvorum.raft.backup"),
              resideInAPackage("io.kvorum.raft.internal.backup.."))
          // Tables and queues are facades too, and their implementation throws their exceptions.
          .ignoreDependency(
              resideInAPackage("io.kvorum.records"),
              resideInAPackage("io.kvorum.records.internal.."))
          // What maps and guards ask of Kvorum's own stores names types of the API, and is not
          // promised.
          .ignoreDependency(
              resideInAPackage("io.kvorum.api"), resideInAPackage("io.kvorum.api.internal.."));

  @ArchTest
  static final ArchRule NAMES_SAY_WHAT_A_CLASS_IS =
      noClasses()
          .should()
          .haveNameMatching(".*(Manager|Helper|Utils?|Impl|Base)(\\$.*)?")
          .because("a noun of the field says more");
}
