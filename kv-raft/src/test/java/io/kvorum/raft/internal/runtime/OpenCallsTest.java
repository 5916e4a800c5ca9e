// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class OpenCallsTest {

  private static final long MILLI = 1_000_000;

  private final ManualClock clock = new ManualClock();
  private final Map<Waits, Long> expired = new HashMap<>();
  private int alarms;
  private final OpenCalls<Waits> open =
      new OpenCalls<>(
          new Scheduler(
              "test",
              clock,
              (task, nanos) -> {
                alarms++;
                return clock.schedule(task, nanos);
              },
              new Random(0)));

  private class Waits extends OpenCalls.Call {
    @Override
    protected void expire() {
      assertThat(expired.put(this, clock.nanos())).isNull();
    }
  }

  @Test
  void callsThatEndInTimeShareOneAlarm() {
    for (int i = 0; i < 1_000; i++) {
      Waits call = new Waits();
      open.add(call, 10_000 * MILLI);
      clock.advance(Duration.ofMillis(1));
      open.remove(call);
    }
    clock.advance(Duration.ofMinutes(1));

    assertThat(alarms).isOne();
    assertThat(expired).isEmpty();
  }

  @Test
  void eachCallThatStaysExpiresOnceAndOnTime() {
    Random random = new Random(1);
    Map<Waits, Long> due = new HashMap<>();
    List<Waits> added = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      Waits call = new Waits();
      long nanos = random.nextInt(200) * MILLI;
      open.add(call, nanos);
      added.add(call);
      due.put(call, clock.nanos() + nanos);
      Waits ended = added.get(Math.max(0, i - random.nextInt(100)));
      open.remove(ended); // some for the second time, or after they have expired
      if (!expired.containsKey(ended)) {
        due.remove(ended);
      }
      assertThat(open.all())
          .isEqualTo(
              added.stream()
                  .filter(one -> due.containsKey(one) && !expired.containsKey(one))
                  .toList());
      clock.advance(Duration.ofMillis(random.nextInt(3)));
    }
    clock.advance(Duration.ofSeconds(1));

    assertThat(open.isEmpty()).isTrue();
    assertThat(expired).containsOnlyKeys(due.keySet());
    due.forEach((call, at) -> assertThat(expired.get(call)).isBetween(at, at + 2 * MILLI));
  }

  @Test
  void aCallThatThrowsKeepsNoOtherFromExpiring() {
    Waits other = new Waits();
    open.add(
        new Waits() {
          @Override
          protected void expire() {
            throw new IllegalStateException("planted");
          }
        },
        MILLI);
    open.add(other, MILLI);
    clock.advance(Duration.ofMillis(1));

    assertThat(expired).containsOnlyKeys(other);
  }
}
