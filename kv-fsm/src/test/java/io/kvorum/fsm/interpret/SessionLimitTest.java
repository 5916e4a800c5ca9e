// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The sessions of killed clients fill the table. */
final class SessionLimitTest {

  private static final Request OF_CLIENT = new Request.OpenSession(120_000);
  private static final Request OF_NODE = new Request.OpenSession(3_600_000);

  @TempDir Path dir;

  private long index;

  private Outcome apply(RaftBatch batch, Request request) {
    LogPosition position = new LogPosition(1, ++index);
    return new Interpreter(batch).interpret(position, Commands.decode(Commands.of(request))).get(0);
  }

  private long open(RaftBatch batch, Request request) {
    return ((Outcome.Committed) apply(batch, request)).commitTs();
  }

  @ParameterizedTest
  @EnumSource
  void fromLevelThreeOnTheSessionThatExpiresFirstMakesRoom(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"));
        RaftBatch batch = store.openRaftBatch()) {
      apply(batch, new Request.RaiseLevel(2));
      long node = open(batch, OF_NODE);
      long living = open(batch, OF_CLIENT);
      long killed = open(batch, OF_CLIENT);
      long killedLater = open(batch, OF_CLIENT);
      for (int open = 4; open < InterpreterLimits.SESSIONS; open++) {
        var _ = open(batch, OF_CLIENT);
      }
      apply(batch, new Request.KeepAlive(living));
      assertThat(apply(batch, OF_NODE)).isInstanceOf(Outcome.Invalid.class);

      apply(batch, new Request.RaiseLevel(3));
      long newest = open(batch, OF_NODE);

      assertThat(apply(batch, new Request.Once(killed, 1, 0, new Request.Fence())))
          .isInstanceOf(Outcome.SessionUnknown.class);
      for (long kept : List.of(node, living, killedLater, newest)) {
        assertThat(apply(batch, new Request.KeepAlive(kept))).isInstanceOf(Outcome.Committed.class);
      }
    }
  }
}
