// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.theClass;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.kvorum.api.RaftBatch;

/** What the package that carries commands out may use. */
final class InterpreterRules {

  private static final String INTERPRETER = "io.kvorum.fsm.interpret";

  /** {@code RaftFamilyRules} exempts this package for a reason. */
  @ArchTest
  static final ArchRule THE_INTERPRETER_USES_THE_RAFT_FAMILY =
      theClass(INTERPRETER + ".Interpreter")
          .should()
          .accessClassesThat()
          .areAssignableTo(RaftBatch.class);

  /** Same log, same bytes: what a command does depends on nothing but the store and the entry. */
  @ArchTest
  static final ArchRule THE_INTERPRETER_IS_PURE =
      noClasses()
          .that()
          .resideInAPackage(INTERPRETER)
          .should()
          .dependOnClassesThat(
              DescribedPredicate.describe(
                  "are clocks, random numbers, the environment, threads or IO",
                  InterpreterRules::isOutsideWorld))
          .orShould()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "it draws a UUID", access -> access.getName().equals("randomUUID")));

  private static boolean isOutsideWorld(JavaClass type) {
    String name = type.getName();
    return name.equals("java.lang.System")
        || name.equals("java.lang.Thread")
        || name.equals("java.lang.Runtime")
        || name.equals("java.lang.ProcessHandle")
        || name.equals("java.util.Random")
        || name.equals("java.util.SplittableRandom")
        || name.equals("java.util.Date")
        || name.startsWith("java.util.concurrent.")
        || name.startsWith("java.util.random.")
        || name.startsWith("java.security.")
        || name.startsWith("java.time.")
        || name.startsWith("java.io.")
        || name.startsWith("java.nio.file.")
        || name.startsWith("java.nio.channels.")
        || name.startsWith("java.net.");
  }
}
