// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.Erase.Stage;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The steps of an erasure in the log. */
final class ErasuresTest {
  private static final byte[] KEY = {1};

  @TempDir Path dir;
  private final SingleEntries log = new SingleEntries();

  @ParameterizedTest
  @EnumSource
  void anOutcomeBeforeTheMarkKeepsOnlyItsVerdict(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      long session = log.commit(store, new Request.OpenSession(60_000));
      var _ = log.commit(store, new Request.Write(List.of(Mutation.put(KEY, KEY))));
      Request refused = new Request.Write(List.of(), List.of(Update.putIfAbsent(KEY, KEY)));
      Outcome.Unmet before =
          (Outcome.Unmet) log.apply(store, new Request.Once(session, 1, 0, refused));
      long mark = log.commit(store, new Request.Erase(Stage.MARK, 0));
      Outcome after = log.apply(store, new Request.Once(session, 2, 0, refused));

      log.apply(store, new Request.Watermark(mark - 1));
      assertThat(stored(store, session, 1)).isEqualTo(before);
      log.apply(store, new Request.Watermark(mark));

      assertThat(before.found()).isEqualTo(KEY);
      assertThat(stored(store, session, 1))
          .isEqualTo(new Outcome.Unmet(before.ts(), before.index(), null, true));
      assertThat(stored(store, session, 2)).isEqualTo(after);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aMarkIsDoneOnlyBelowTheWatermark(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      long first = log.commit(store, new Request.Erase(Stage.MARK, 0));
      long wish = log.commit(store, new Request.Erase(Stage.WISH, 0));
      long second = log.commit(store, new Request.Erase(Stage.MARK, wish));
      assertThat(Erasures.of(store).wished().ts()).isEqualTo(second);

      log.apply(store, new Request.Watermark(second - 1));
      log.apply(store, new Request.Erase(Stage.DONE, second));
      assertThat(Erasures.of(store).done().ts()).isEqualTo(first);

      log.apply(store, new Request.Watermark(second));
      log.apply(store, new Request.Erase(Stage.DONE, second));
      assertThat(Erasures.of(store))
          .isEqualTo(new Erasures(wish, List.of(new Erasures.Mark(second, 3, wish))));
    }
  }

  @ParameterizedTest
  @EnumSource
  void eachStepCrossesTheWireAndNeedsLevelSix(Stage step) {
    Command command = new Command(5, List.of(new Request.Erase(step, 7)));
    assertThat(Commands.decode(Commands.stamp(Commands.of(command.requests()), 5, 6)))
        .isEqualTo(command);
    assertThat(command.level()).isEqualTo(6);
  }

  private static Outcome stored(CheckpointableStore store, long session, long sequence) {
    Outcome outcome = Objects.requireNonNull(StateReads.outcomeOf(store, session, sequence));
    return ((Outcome.Duplicate) outcome).earlier();
  }
}
