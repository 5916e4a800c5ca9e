// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.bounds.BoundedMemoryChild.Load;
import io.kvorum.testkit.powerloss.ChildJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Three replicas in one heap, through which more is written than it can hold, stay in it, although
 * a client submits without end, a follower falls behind, a subscriber asks for little, and one
 * cursor walks over everything. At night each of the four loads also comes alone, and the controls
 * run: they keep what passes, beside the same replicas in the same heap, and it must not fit.
 */
@Tag("slow")
final class BoundedMemoryTest {

  /*
   * A follower that catches up gets appends of 17 MiB, the longest entry. It may hold four of them
   * and its leader three, beside 16 MiB of log in each replica and 25 MiB of everything else.
   */
  private static final int HEAP_MEBIBYTES = 256;

  private static final Duration LIMIT = Duration.ofMinutes(10);

  @TempDir Path folder;

  @Test
  void theReplicasStayInTheirHeapUnderAllLoads() throws Exception {
    runs(EnumSet.allOf(Load.class));
  }

  @Tag("nightly")
  @ParameterizedTest
  @EnumSource
  void theReplicasStayInTheirHeap(Load load) throws Exception {
    runs(EnumSet.of(load));
  }

  private void runs(Set<Load> loads) throws Exception {
    try (ChildJvm child = start(loads)) {
      child.awaitSuccess(LIMIT);
    }
  }

  /** The control: without it the heap might be large enough for everything. */
  @Tag("nightly")
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "SLOW_FOLLOWER") // nothing passes by it
  void whatPassesDoesNotFit(Load load) throws Exception {
    try (ChildJvm child = start(EnumSet.of(load), "keep")) {
      assertThat(child.await(LIMIT)).isNotZero();
      assertThat(child.output()).contains("OutOfMemoryError");
    }
  }

  private ChildJvm start(Set<Load> loads, String... more) throws Exception {
    String names = loads.stream().map(Load::name).collect(Collectors.joining(","));
    List<String> arguments = new ArrayList<>(List.of(folder.toString(), names));
    arguments.addAll(List.of(more));
    return ChildJvm.start(BoundedMemoryChild.class, arguments, HEAP_MEBIBYTES);
  }
}
