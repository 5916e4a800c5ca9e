// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class HotKeysTest {

  private final ManualClock clock = new ManualClock();
  private final HotKeys keys = new HotKeys(clock);

  private void conflict(String key) {
    Outcome conflict = new Outcome.Conflict(ConflictKind.WRITE, key.getBytes(UTF_8));
    keys.countConflicts(new Reply(new LogPosition(1, 1), false, List.of(conflict)));
  }

  @Test
  void aHotKeyStaysAmongManyColdOnesThatBeginAlike() {
    String start = "x".repeat(1_000);
    for (int i = 0; i < 10_000; i++) {
      conflict(start + i);
      if (i % 20 == 0) {
        conflict("hot");
      }
    }
    assertThat(keys.hottest())
        .containsExactly(new HotKeys.Contention(ByteString.copyFromUtf8("hot"), 500, 0, 0));
  }

  @Test
  void turnsMakeAKeyHotForAMinuteAtMost() {
    ByteString key = ByteString.copyFromUtf8("k".repeat(1_000));
    long second = TimeUnit.SECONDS.toNanos(1);
    keys.countTurn(key, 9 * second, 2 * second);
    assertThat(keys.hottest()).isEmpty();
    clock.advance(Duration.ofSeconds(30));
    keys.countTurn(key, second, second);
    assertThat(keys.hottest())
        .containsExactly(new HotKeys.Contention(key.substring(0, 65), 0, 10 * second, 2 * second));
    clock.advance(Duration.ofSeconds(30));
    assertThat(keys.hottest()).isEmpty();
  }
}
