// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica must give the verdict of 0.11 for as long as such a replica may be beside it. */
final class CountedRangesTest {

  @Test
  void aRangeWithTooManyKeysIsRefusedOnlyBelowItsLevel(@TempDir Path dir) {
    LeaseLogPlay log = new LeaseLogPlay(StoreKind.ROCKS.open(dir));
    try (var _ = log.store) {
      log.play(new Request.BeginHistory(new UUID(1, 1), 0, 0));
      log.play(new Request.RaiseLevel(Request.UNCOUNTED_RANGES_LEVEL - 1));
      LongStream.rangeClosed(0, InterpreterLimits.RANGE_KEYS)
          .mapToObj(CountedRangesTest::put)
          .gather(Gatherers.windowFixed(10_000))
          .forEach(puts -> log.play(new Request.Write(puts)));

      assertThat(commit(log, KeyRange.from(put(1).key()))).isInstanceOf(Outcome.Committed.class);
      assertThat(commit(log, KeyRange.all())).isInstanceOf(Outcome.Invalid.class);
      log.play(new Request.RaiseLevel(Request.UNCOUNTED_RANGES_LEVEL));
      assertThat(commit(log, KeyRange.all())).isInstanceOf(Outcome.Committed.class);
    }
  }

  private static Outcome commit(LeaseLogPlay log, KeyRange read) {
    return log.play(
        new Request.OnePhase(
            new TransactionRequest(
                log.store.lastCommitTs(), List.of(put(0)), List.of(), List.of(read))));
  }

  private static Mutation put(long number) {
    return Mutation.put(Codec.int64().encode(number), new byte[0]);
  }
}
