// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class LedgerTest {

  private final Ledger ledger = new Ledger();

  @Test
  void retriesAndFailedCallsAreWastedRunsButAnIntendedRollbackIsNot() {
    call(9, null);
    Counts earlier = ledger.counts();

    call(1, null);
    call(2, null);
    assertThatThrownBy(() -> call(1, new UnknownItemException()))
        .isInstanceOf(UnknownItemException.class);
    assertThatThrownBy(() -> call(4, new IllegalStateException("timeout"))).hasMessage("timeout");

    assertThat(ledger.counts().of(Kind.values())).isEqualTo(new Counts.Count(17, 3, 1, 1));
    assertThat(ledger.counts().runsPerCommit(earlier, Kind.NEW_ORDER)).isEqualTo(3.5);
    assertThat(ledger.counts().runsPerCommit(earlier, Kind.PAYMENT)).isNaN();
  }

  private void call(int runs, @Nullable RuntimeException failure) {
    ledger.count(
        Kind.NEW_ORDER,
        onRun -> {
          Collections.nCopies(runs, onRun).forEach(Runnable::run);
          if (failure != null) {
            throw failure;
          }
          return runs;
        });
  }
}
