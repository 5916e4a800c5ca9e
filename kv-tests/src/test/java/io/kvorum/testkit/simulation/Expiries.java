// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Update;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.history.Latin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Values with a time to live. A read at any timestamp shows a value exactly from its commit to its
 * expiry, and an expired value never returns. Without a fault it is gone in time.
 */
final class Expiries implements Workload {

  private static final class Value {
    final String name;
    final long timeToLive;
    final long written;
    final long commitTs;

    /** Who has first seen that it is gone. No read may show it from then on. */
    @Nullable String goneAt;

    Value(String name, long timeToLive, long written, long commitTs) {
      this.name = name;
      this.timeToLive = timeToLive;
      this.written = written;
      this.commitTs = commitTs;
    }

    byte[] key() {
      return Latin.bytes(PREFIX + name);
    }

    long expiryTs() {
      return commitTs + ((timeToLive / MILLI) << 16);
    }
  }

  private static final String PREFIX = "e/";
  private static final int NEWEST = 8;

  private final Load load;
  private final List<Value> values = new ArrayList<>();
  private int keys;

  Expiries(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of(PREFIX, PREFIX + "2", "e0");
  }

  @Override
  public void act(Session session) {
    if (values.isEmpty() || load.random.nextInt(4) == 0) {
      write(session);
      return;
    }
    Value value =
        values.get(values.size() - 1 - load.random.nextInt(Math.min(NEWEST, values.size())));
    switch (load.random.nextInt(12)) {
      case 0 -> checkMirror(session);
      case 1, 2, 3, 4 -> checkAtTimestamp(session, value);
      default -> check(session, value);
    }
  }

  @Override
  public void judge(Session session) {
    values.stream()
        .filter(value -> value.goneAt != null)
        .limit(20)
        .forEach(value -> check(session, value));
  }

  private void write(Session session) {
    String name = load.random.nextInt(4) + "." + keys++;
    byte[] key = Latin.bytes(PREFIX + name);
    Duration life = Duration.ofMillis(load.oneOf(50, 1_000, 3_000, 8_000));
    long began = load.kernel.nanos();
    int way = load.random.nextInt(6);
    Commit commit = session.call("put that expires", kv -> write(kv, way, key, life));
    values.add(new Value(name, life.toNanos(), began, commit.timestamp()));
  }

  private static Commit write(ReplicatedKv kv, int way, byte[] key, Duration life) {
    List<Commit> commits = new ArrayList<>();
    return switch (way) {
      case 0 -> kv.put(key, key, life);
      case 1 -> kv.update(Update.putIfAbsent(key, key).withTimeToLive(life)).commit().orElseThrow();
      case 2 ->
          kv.write(
                  List.of(),
                  List.of(Update.add(key, 1).withTimeToLiveIfAbsent(life), Update.add(key, 1)))
              .commit()
              .orElseThrow();
      case 3 ->
          kv.write(List.of(), List.of(Update.putIfAbsent(key, key), Update.expireAfter(key, life)))
              .commit()
              .orElseThrow();
      case 4 ->
          kv.transact(
                  tx -> {
                    tx.put(key, key, life);
                    tx.onCommit(commits::add);
                    return commits;
                  })
              .get(0);
      default -> kv.putStream(key, new GeneratedValue(1, 2_500).stream(), life);
    };
  }

  private void checkAtTimestamp(Session session, Value value) {
    KeyRange only = KeyRange.only(value.key());
    long now = new AnyCall(session, load.random).readTimestamp(only, ReadOptions.linearizable());
    List<Long> edges =
        List.of(value.commitTs - 1, value.commitTs, value.expiryTs() - 1, value.expiryTs());
    long ts = Math.min(now, edges.get(load.random.nextInt(edges.size())));
    boolean exists = session.call("exists", kv -> kv.exists(value.key(), ReadOptions.at(ts)));
    load.check(
        exists == (value.commitTs <= ts && ts < value.expiryTs()),
        () ->
            value.name
                + " lives from "
                + value.commitTs
                + " to "
                + value.expiryTs()
                + ", but at "
                + ts
                + " exists is "
                + exists);
  }

  /* The changes of a mirror appear before its timestamp. */
  private void checkMirror(Session session) {
    KvMirror<String, byte[]> mirror =
        session.kept(
            "mirror of expiries",
            () ->
                session.guarded(
                    "mirror",
                    () ->
                        session
                            .kv()
                            .map(PREFIX, Codec.utf8(), Codec.bytes())
                            .mirror(10_000, Session.LONG_TIMEOUT)));
    long ts = mirror.timestamp();
    for (Value value :
        List.copyOf(values.subList(Math.max(0, values.size() - NEWEST), values.size()))) {
      boolean isShown = session.guarded("get of a mirror", () -> mirror.containsKey(value.name));
      load.check(
          !(isShown && ts >= value.expiryTs()),
          () ->
              "a mirror at "
                  + ts
                  + " shows "
                  + value.name
                  + ", which expired at "
                  + value.expiryTs());
      if (!isShown && ts >= value.commitTs) {
        value.goneAt =
            value.goneAt != null ? value.goneAt : "the mirror of " + session.name() + " at " + ts;
      }
    }
  }

  private void check(Session session, Value value) {
    String goneAt = value.goneAt;
    long asked = load.kernel.nanos() - value.written;
    boolean exists =
        load.random.nextBoolean()
            ? session.call("exists", kv -> kv.exists(value.key()))
            : session.call("expiryOf", kv -> kv.expiryOf(value.key())).isPresent();
    long answered = load.kernel.nanos() - value.written;
    value.goneAt = exists ? value.goneAt : "a read at " + session.name();
    load.check(
        !exists || goneAt == null,
        () ->
            value.name
                + ", of "
                + value.commitTs
                + " to "
                + value.expiryTs()
                + ", was gone in "
                + goneAt
                + ", and is there again");
    // After a wrong clock, the time of a log may pass at half speed, or leap to another group's.
    boolean isOnTime =
        exists
            ? asked < 2 * value.timeToLive + 5 * SECOND
            : answered > value.timeToLive - SECOND / 2 || load.hasBeenLoud();
    load.check(
        isOnTime || !load.isQuietSince(value.written),
        () ->
            value.name
                + (exists ? " is still there after " : " is gone after ")
                + answered
                + " ns");
  }
}
