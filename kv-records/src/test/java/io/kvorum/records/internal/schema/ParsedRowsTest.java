// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.records.internal.Json;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ParsedRowsTest {

  @Test
  void equalBytesShareATreeAndRowsInOneSlotAreNotMixedUp() {
    ParsedRows rows = new ParsedRows();
    int shared = 0;
    for (int i = 0; i < 2_000; i++) {
      byte[] row = ("{\"id\":\"r" + i + "\"}").getBytes(UTF_8);
      Map<String, Object> tree = rows.get(row, Json::parse);

      assertThat(tree).isEqualTo(Map.of("id", "r" + i));
      shared += rows.get(row.clone(), again -> Map.of()).isEmpty() ? 0 : 1;
    }
    assertThat(shared).as("a garbage collection may drop a few").isGreaterThan(1_000);
  }
}
