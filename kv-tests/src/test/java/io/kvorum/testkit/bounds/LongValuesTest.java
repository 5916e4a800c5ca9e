// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import io.kvorum.testkit.powerloss.ChildJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A call that returns no values needs no heap for them, even if long ones follow short ones. */
@Tag("slow")
final class LongValuesTest {

  @Test
  void callsPassMoreValuesThanTheHeapHolds(@TempDir Path folder) throws Exception {
    try (ChildJvm child =
        ChildJvm.start(
            LongValuesChild.class, List.of(folder.toString()), LongValuesChild.HEAP_MEBIBYTES)) {
      child.awaitSuccess(Duration.ofMinutes(10));
    }
  }
}
