// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.Announcement;
import io.kvorum.api.lock.HeldLock;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Entries that live as long as the lease of their process. Without a fault an entry is there at
 * once, and gone after its close. After the faults, those of lost processes end by themselves.
 */
final class Announcements implements Workload {

  private static final int MAX_OPEN = 3;
  private static final long GONE_NANOS = 60 * SECOND;

  private final Load load;
  private final Slots slots = new Slots(MAX_OPEN);
  private int names;

  Announcements(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of("live/", "live/2", "live0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    slots.offer(() -> {
      String name = load.random.nextInt(4) + "." + names++;
      switch (load.random.nextInt(4)) {
        case 0 -> replace(session, name);
        case 1 -> announceUnderLock(session, name);
        default -> announce(session, map(session.kv()), name);
      }
    });
  }

  private void replace(Session session, String name) {
    try (var _ = register(session, map(session.kv()), name, -1)) {
      announce(session, map(session.kv()), name);
    }
  }

  private void announceUnderLock(Session session, String name) {
    long began = load.kernel.nanos();
    KvMap<String, Long> guarded;
    try (HeldLock lock = session.guarded("lock", () -> session.lease().lock(name, Duration.ZERO))) {
      guarded = map(session.kv()).guardedBy(lock);
      announce(session, guarded, name);
    }
    try (var _ = register(session, guarded, name, -1)) {
      load.check(!session.isQuietSince(began), () -> name + " is announced under a lost lock");
    }
  }

  private Announcement<Long> register(
      Session session, KvMap<String, Long> map, String name, long value) {
    long began = load.kernel.nanos();
    try {
      return session.guarded("register", () -> session.lease().register(map, name, value));
    } catch (UnavailableException e) {
      load.check(
          !session.isQuietSince(began) || load.limits.areTight(),
          () -> "without a fault, " + name + " is not announced: " + e);
      throw e;
    }
  }

  private void announce(Session session, KvMap<String, Long> map, String name) {
    long began = load.kernel.nanos();
    try (Announcement<Long> entry = register(session, map, name, 0)) {
      for (long value = 0, last = load.random.nextInt(4); session.goesOn(); value++) {
        load.kernel.sleep(load.oneOf(1, 100, 2_000) * MILLI);
        expect(session, name, value, began);
        if (value == last) {
          break;
        }
        long next = value + 1;
        session.guarded(
            "update an announcement",
            () -> {
              entry.update(next);
              return next;
            });
      }
    }
    expect(session, name, null, began);
  }

  private void expect(Session session, String name, @Nullable Long value, long began) {
    Long found = session.call("get", kv -> map(kv).get(name));
    boolean isQuiet = session.isQuietSince(began);
    // A lease that transactions keep repeats a refused withdrawal after the close has returned.
    boolean isExcused =
        value == null ? !isQuiet || load.limits.areTight() : found == null && !isQuiet;
    load.check(
        Objects.equals(found, value) || isExcused,
        () -> "the announcement " + name + " is " + found + ", and not " + value);
  }

  @Override
  public void judge(Session session) {
    long end = load.kernel.nanos() + GONE_NANOS;
    while (load.isDataKept() && session.call("size", kv -> map(kv).size()) > 0) {
      load.check(load.kernel.nanos() < end, () -> "announcements outlive their leases");
      load.kernel.sleep(SECOND);
    }
  }

  private static KvMap<String, Long> map(ReplicatedKv kv) {
    return kv.map("live/", Codec.utf8(), Codec.int64());
  }
}
