// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.powerloss.ChildJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link UnrulyCaller} in a JVM of its own, which has its own common pool and may crash. */
@Tag("slow")
@Tag("gate")
@Timeout(4 * 3600)
class UnrulyCallerTest {

  private static final int ROUNDS = 4 * Integer.getInteger("kvorum.effort", 1);

  @Test
  void eachCallEndsWithItsResultOrADocumentedException(@TempDir Path folder) throws Exception {
    List<String> arguments =
        List.of(
            folder.toString(),
            Long.toString(Seeds.of(UnrulyCallerTest.class)),
            Integer.toString(ROUNDS));
    try (ChildJvm child = ChildJvm.start(UnrulyCaller.class, arguments, 1024)) {
      child.awaitSuccess(Duration.ofMinutes(5 + ROUNDS / 2));

      System.out.println(child.output());
      assertThat(child.output()).contains("failures: 0");
    }
  }
}
