// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MapPrefixesTest {

  @Test
  void theRememberedPrefixesAreBoundedInBytes() {
    int length = 1_000;
    List<String> all =
        IntStream.range(0, 5_000).mapToObj(i -> "x".repeat(length) + i + "/").toList();
    MapPrefixes prefixes = new MapPrefixes();
    all.forEach(prefix -> prefixes.add(prefix.getBytes(UTF_8)));

    long remembered =
        all.stream()
            .filter(one -> catchThrowable(() -> prefixes.add((one + "a").getBytes(UTF_8))) != null)
            .count();
    assertThat(remembered).isBetween(1L, (long) MapPrefixes.MAX_BYTES / length);
  }
}
