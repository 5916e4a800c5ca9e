// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.CodecException;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.wire.Outcome;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class KeysInMessagesTest {

  @Test
  void textIsShownAsTextAndOtherKeysInHex() {
    Map.of(
            "6b",
            "\"k\"",
            "6163632f8000005a",
            "\"acc/\\x80\\x00\\x00Z\"",
            "c3a42f",
            "\"\u00e4/\"",
            "61220a5c",
            "\"a\\\"\\x0a\\\\\"",
            "8000005a",
            "8000005a",
            "61".repeat(65),
            '"' + "a".repeat(64) + "...\"")
        .forEach((hex, shown) -> {
          byte[] key = HexFormat.of().parseHex(hex);
          assertThat(
                  List.of(
                      new WriteConflictException(ConflictKind.READ, key),
                      new KeyLockedException(key),
                      new LargeValueException(key, 1),
                      new CodecException("key", key, new IllegalStateException())))
              .allSatisfy(error -> assertThat(error).hasMessageContaining(" " + shown));
        });
  }

  @Test
  void theRefusalOfAnUpdateIsStoredInHexAndShownAsText() {
    byte[] key = "$1".getBytes(UTF_8);
    Throwable stored = catchThrowable(() -> Update.add(key, 1).applyTo(Mutation.put(key, key)));
    assertThat(stored).hasMessageStartingWith("the value of key 2431 has");
    Outcome refusal = new Outcome.Invalid(String.valueOf(stored.getMessage()));
    assertThatThrownBy(() -> WriteResults.commit(LogPosition.NONE, refusal))
        .hasMessageStartingWith("the value of key \"$1\" has");
  }
}
