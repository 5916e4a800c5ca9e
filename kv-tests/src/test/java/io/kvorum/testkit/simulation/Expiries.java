// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.Commit;
import io.kvorum.testkit.history.Latin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Values with a time to live. An expired value never returns. Without a fault a value is there at
 * first, and gone in time.
 */
final class Expiries implements Workload {

  private static final class Value {
    final byte[] key;
    final long timeToLive;
    final long written;
    boolean isGone;

    Value(byte[] key, long timeToLive, long written) {
      this.key = key;
      this.timeToLive = timeToLive;
      this.written = written;
    }
  }

  private static final int NEWEST = 8;

  private final Load load;
  private final List<Value> values = new ArrayList<>();
  private int keys;

  Expiries(Load load) {
    this.load = load;
  }

  @Override
  public void act(Session session) {
    if (values.isEmpty() || load.random.nextInt(4) == 0) {
      byte[] key = Latin.bytes("e/" + keys++);
      Duration life = Duration.ofSeconds(load.oneOf(1, 3, 8));
      long began = load.kernel.nanos();
      Commit unused = session.call("put that expires", kv -> kv.put(key, key, life));
      values.add(new Value(key, life.toNanos(), began));
    } else {
      int age = load.random.nextInt(Math.min(NEWEST, values.size()));
      check(session, values.get(values.size() - 1 - age));
    }
  }

  @Override
  public void judge(Session session) {
    values.stream().filter(value -> value.isGone).forEach(value -> check(session, value));
  }

  private void check(Session session, Value value) {
    boolean wasGone = value.isGone;
    long asked = load.kernel.nanos() - value.written;
    boolean exists =
        load.random.nextBoolean()
            ? session.call("exists", kv -> kv.exists(value.key))
            : session.call("expiryOf", kv -> kv.expiryOf(value.key)).isPresent();
    long answered = load.kernel.nanos() - value.written;
    String name = Latin.text(value.key);
    value.isGone |= !exists;
    load.check(!(exists && wasGone), () -> name + " has expired, and is there again");
    // After a wrong clock, the time of a log may pass at half speed, or leap to another group's.
    boolean isOnTime =
        exists
            ? asked < 2 * value.timeToLive + 5 * SECOND
            : answered > value.timeToLive - SECOND / 2 || load.hasBeenLoud();
    load.check(
        isOnTime || !load.isQuietSince(value.written),
        () -> name + (exists ? " is still there after " : " is gone after ") + answered + " ns");
  }
}
