// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.powerloss.ChildJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link UnrulyCaller} in a JVM of its own, which has its own common pool and may crash. */
@Tag("slow")
@Timeout(4 * 3600)
class UnrulyCallerTest {

  private static final int EFFORT = Integer.getInteger("kvorum.effort", 1);

  @TempDir Path folder;

  @Test
  @Tag("gate")
  void eachCallEndsWithItsResultOrADocumentedException() throws Exception {
    play(4 * EFFORT, 0);
  }

  @Test
  @Tag("gate")
  void noVirtualThreadParksWhileItIsPinned() throws Exception {
    play(EFFORT, 1);
  }

  @Test
  void norWithTwoCarriers() throws Exception {
    play(EFFORT, 2);
  }

  private void play(int rounds, int carriers) throws Exception {
    long seed = Seeds.of(UnrulyCallerTest.class) + carriers;
    List<String> arguments =
        Stream.of(folder, seed, rounds, carriers).map(Object::toString).toList();
    try (ChildJvm child = ChildJvm.start(UnrulyCaller.class, arguments, 1024)) {
      child.awaitSuccess(Duration.ofMinutes(5 + rounds / 2));

      System.out.println(child.output());
      assertThat(child.output()).contains("failures: 0");
    }
  }
}
