// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.OverloadedException;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A caller that is gone leaves nothing open, and no caller reaches another's resources. */
class OpenForCallersTest {

  private final ManualClock clock = new ManualClock();
  private final Callers callers = new Callers((request, caller) -> new CompletableFuture<>());
  private final Caller one = callers.accept(PeerIdentity.TRUSTED);
  private final Caller other = callers.accept(PeerIdentity.TRUSTED);
  private final AtomicInteger closed = new AtomicInteger();
  private final OpenForCallers open =
      new OpenForCallers(
          new OpenForCallers.Limits("cursors", 64, 65), Runnable::run, clock.scheduler());

  private long add(Caller caller) {
    return open.add(caller, () -> closed::incrementAndGet);
  }

  private void isGone(Caller caller, long number) {
    assertThatThrownBy(() -> open.use(caller, number, AutoCloseable.class, item -> item))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void whatNobodyUsesIsClosed() {
    long number = add(one);
    clock.advance(Duration.ofMinutes(1));
    assertThat(closed).hasValue(0);
    clock.advance(Duration.ofSeconds(10));
    assertThat(closed).hasValue(1);
    isGone(one, number);
    one.end();
    open.close();
    assertThat(closed).hasValue(1);
  }

  @Test
  void thereIsABoundForEachCallerAndForAll() {
    for (int i = 0; i < 64; i++) {
      assertThat(add(one)).isPositive();
    }
    assertThatThrownBy(() -> add(one))
        .isInstanceOf(OverloadedException.class)
        .hasMessageContaining("64 open cursors for this client");
    assertThat(add(other)).isPositive();
    assertThatThrownBy(() -> add(other))
        .isInstanceOf(OverloadedException.class)
        .hasMessageContaining("65 open cursors for all clients");
    open.close();
    assertThat(closed).hasValue(65);
  }

  @Test
  void aResourceBelongsToItsCallerAndEndsWithIt() {
    long number = add(one);
    isGone(other, number);
    open.close(other, number);
    other.end();
    assertThat(closed).hasValue(0);
    one.end();
    assertThat(closed).hasValue(1);
    isGone(one, add(one)); // opened while the connection ended
    assertThat(closed).hasValue(2);
  }
}
