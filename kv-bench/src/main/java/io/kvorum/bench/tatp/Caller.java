// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tatp;

import static io.kvorum.bench.tatp.Subscribers.number;

import io.kvorum.bench.tatp.Register.ServiceKey;
import io.kvorum.bench.tatp.Register.Subscriber;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** One user, who makes calls without think times. Each returns its answer. Not thread-safe. */
public final class Caller {

  /** TATP's skew for up to a million subscribers. */
  private static final int SKEW_MASK = 65_535;

  private static final int HOURS = Subscribers.SHIFTS * Subscribers.SHIFT_HOURS;

  private final Register register;
  private final int subscribers;
  private final SplittableRandom random;

  /** Creates a caller of a register that has so many subscribers. */
  public Caller(Register register, int subscribers, long seed) {
    this.register = register;
    this.subscribers = subscribers;
    this.random = new SplittableRandom(seed);
  }

  /** Makes one of the seven calls. Four fifths only read. */
  public @Nullable Object mixed() {
    int percentile = random.nextInt(100);
    if (percentile < 35) {
      return getByKey();
    }
    if (percentile < 70) {
      return register.networkAccess(new ServiceKey(id(), kind()));
    }
    if (percentile < 80) {
      return register.destinations(new ServiceKey(id(), kind()), startHour(), endHour());
    }
    if (percentile < 94) {
      return register.relocate(number(id()), random.nextInt(Integer.MAX_VALUE));
    }
    if (percentile < 96) {
      return register.configure(
          new ServiceKey(id(), kind()), random.nextInt(Subscribers.FLAGS), random.nextInt(256));
    }
    if (percentile < 98) {
      return register.forward(number(id()), kind(), startHour(), endHour(), number(id()));
    }
    return register.stopForwarding(number(id()), kind(), startHour());
  }

  /**
   * Reads a subscriber by its key.
   *
   * @throws IllegalStateException if the answer is not that subscriber
   */
  public Subscriber getByKey() {
    int id = id();
    return checked(id, register.subscriber(id));
  }

  /** As {@link #getByKey}, by the unique index. */
  public Subscriber getByNumber() {
    int id = id();
    return checked(id, register.subscriberWith(number(id)));
  }

  private static Subscriber checked(int id, @Nullable Subscriber found) {
    if (found == null || found.id() != id) {
      throw new IllegalStateException("subscriber " + id + " was read as " + found);
    }
    return found;
  }

  private int id() {
    return 1 + (random.nextInt(SKEW_MASK + 1) | random.nextInt(subscribers)) % subscribers;
  }

  private int kind() {
    return random.nextInt(1, Subscribers.KINDS + 1);
  }

  private int startHour() {
    return Subscribers.SHIFT_HOURS * random.nextInt(Subscribers.SHIFTS);
  }

  private int endHour() {
    return random.nextInt(1, HOURS + 1);
  }
}
