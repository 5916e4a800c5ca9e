// SPDX-License-Identifier: Apache-2.0
package io.kvorum.rules;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * For a call that must come to a certain step, and then run into its timeout. No fixed timeout is
 * both short and enough on every machine, so it is doubled until the call has come that far.
 */
public final class ShortTimeout {

  private static final Duration FIRST = Duration.ofMillis(300);
  private static final Duration LONGEST = Duration.ofSeconds(10);

  private ShortTimeout() {}

  /** Makes attempts until one returns that its timeout was enough. */
  public static void untilEnough(Predicate<Duration> attempt) {
    for (Duration timeout = FIRST; !attempt.test(timeout); timeout = timeout.multipliedBy(2)) {
      assertThat(timeout.multipliedBy(2)).as("no timeout was enough").isLessThan(LONGEST);
    }
  }

  /** The first failure of the call that came far enough, or the last one. Each call must fail. */
  public static Throwable failure(Consumer<Duration> call, Predicate<Throwable> cameFarEnough) {
    AtomicReference<Throwable> last = new AtomicReference<>();
    untilEnough(timeout -> {
      Throwable thrown = catchThrowable(() -> call.accept(timeout));
      assertThat(thrown).as("the failure of a call with a timeout of %s", timeout).isNotNull();
      last.set(thrown);
      return cameFarEnough.test(thrown) || timeout.multipliedBy(2).compareTo(LONGEST) >= 0;
    });
    return requireNonNull(last.get());
  }

  /** The same, where the message tells how far the call came. */
  public static Throwable failure(Consumer<Duration> call, String reason) {
    return failure(call, thrown -> String.valueOf(thrown.getMessage()).contains(reason));
  }
}
