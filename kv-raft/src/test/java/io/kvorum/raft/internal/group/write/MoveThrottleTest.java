// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class MoveThrottleTest {

  private static final int MIB = 1 << 20;

  private final ManualClock clock = new ManualClock();
  private final MoveThrottle throttle = new MoveThrottle(clock.scheduler());
  private final List<String> proposed = new ArrayList<>();

  @BeforeEach
  void useUpTheBurst() {
    throttle.start(KeyRange.from(bytes("m")));
    put("m", (int) MoveThrottle.BURST_BYTES);
    assertThat(proposed).hasSize(1);
    proposed.clear();
  }

  @Test
  void writersGetHalfOfWhatTheMoveCopiesInTheirOrder() {
    put("put", MIB);
    admit("upload", new Request.FinishUpload(1, bytes("upload"), 1, MIB, 0, 0, 0, 0, 0));
    admit("staged", new Request.Staged(1, MIB, false));
    assertThat(proposed).isEmpty();
    throttle.copied(2 * MIB);
    assertThat(proposed).containsExactly("put");
    throttle.copied(2 * MIB);
    assertThat(proposed).containsExactly("put", "upload");
    throttle.stop();
    clock.advance(Duration.ofMinutes(1));
    assertThat(proposed).containsExactly("put", "upload", "staged");
  }

  @Test
  void smallWritesAndOtherKeysNeverWait() {
    put("waits", MIB);
    put("small", MoveThrottle.LARGE_BYTES / 2);
    put("another key", MIB);
    assertThat(proposed).containsExactly("small", "another key");
  }

  @Test
  void aStalledMoveLeavesAWriteHalfOfItsTime() {
    put("waits", MIB);
    clock.advance(Duration.ofMillis(3_999));
    assertThat(proposed).isEmpty();
    clock.advance(Duration.ofMillis(1));
    assertThat(proposed).containsExactly("waits");
  }

  @Test
  void keysThatHaveLeftPassAtOnceAndTheOthersIfNoPieceFollows() {
    put("stays", MIB);
    put("moved", MIB);
    throttle.awaitNextPiece(KeyRange.from(bytes("s")));
    assertThat(proposed).containsExactly("moved");
    clock.advance(Duration.ofSeconds(3));
    assertThat(proposed).containsExactly("moved", "stays");
  }

  @Test
  void theNextPieceKeepsTheThrottle() {
    throttle.awaitNextPiece(KeyRange.all());
    throttle.start(KeyRange.all());
    clock.advance(Duration.ofMinutes(1));
    put("waits", MIB);
    assertThat(proposed).isEmpty();
  }

  private void put(String key, int length) {
    admit(key, new Request.Write(List.of(Mutation.put(bytes(key), new byte[length]))));
  }

  private void admit(String name, Request request) {
    assertThat(Commands.endsUpload(Commands.request(request)))
        .isEqualTo(!(request instanceof Request.Write));
    Verdict verdict =
        throttle.check(
            CommandPart.once(Commands.request(request), 1, 1, 0),
            clock.deadline(Duration.ofSeconds(8)));
    if (verdict instanceof Verdict.Wait wait) {
      var _ = wait.answer().thenRun(() -> proposed.add(name));
    } else {
      proposed.add(name);
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
