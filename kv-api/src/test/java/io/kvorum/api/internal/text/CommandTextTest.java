// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class CommandTextTest {

  private static String completed(String message) {
    return CommandText.completed(message, command -> List.of("--tls-ca", "my $ca"));
  }

  @Test
  void optionsFollowWordsThatAShellWouldSplit() {
    assertThat(
            completed("Run " + CommandText.of(List.of("import", "it's (1).csv", "")) + " (once)."))
        .isEqualTo("Run (kv import 'it'\\''s (1).csv' '' --tls-ca 'my $ca') (once).");
  }

  @Test
  void aNameThatLooksLikeAnOptionStaysLast() {
    assertThat(completed(CommandText.about("queues retry", "-q", "--all")))
        .isEqualTo("(kv queues retry --all --tls-ca 'my $ca' -- -q)");
  }
}
