// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.FeedHandler;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMirror;
import io.kvorum.api.MapChange;
import io.kvorum.api.UpdateResult;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Mirrors and feeds of the {@link Tallies}, which live as long as their process. They never go
 * back, skip a number only when they load the map again, and are as new as they say.
 */
final class Mirrors implements Workload {

  private final Load load;
  private final Tallies tallies;

  Mirrors(Load load, Tallies tallies) {
    this.load = load;
    this.tallies = tallies;
  }

  @Override
  public List<String> borders() {
    return tallies.borders();
  }

  @Override
  public void act(Session session) {
    switch (load.random.nextInt(6)) {
      case 0 -> session.kept("feed", () -> Tallies.map(session.kv()).feed(new Feed(session)));
      case 1, 2 -> checkAge(session, session.kept("mirror", () -> open(session)));
      case 3 -> checkOwnWrite(session, session.kept("mirror", () -> open(session)));
      default -> tallies.rush(session);
    }
  }

  @Override
  public void judge(Session session) {
    tallies.judge(session); // the mix may lack them
    if (!load.isDataKept()) {
      return;
    }
    Feed feed = new Feed(session);
    try (KvMirror<String, Long> mirror = open(session);
        var _ = Tallies.map(session.kv()).feed(feed)) {
      long written = checkOwnWrite(session, mirror);
      long end = load.kernel.nanos() + 30 * SECOND;
      while (feed.position < written) {
        load.check(load.kernel.nanos() < end, () -> "a feed stays at " + feed.position);
        load.kernel.sleep(50 * MILLI);
      }
    }
  }

  private KvMirror<String, Long> open(Session session) {
    KvMirror<String, Long> mirror =
        session.guarded("mirror", () -> Tallies.map(session.kv()).mirror(10, Session.LONG_TIMEOUT));
    Map<String, Long> told = new HashMap<>();
    try {
      mirror.replayAndListen((name, before, now) -> {
        boolean rises =
            now != null
                && Objects.equals(told.put(name, now), before)
                && (before == null || now == before + 1 || (now > before && load.forgets()));
        load.check(
            rises || session.hasCrashed(),
            () -> "a mirror of tally " + name + " goes from " + before + " to " + now);
      });
    } catch (KvException e) {
      mirror.close();
      throw e;
    }
    return mirror;
  }

  private long checkOwnWrite(Session session, KvMirror<String, Long> mirror) {
    String name = anyName();
    UpdateResult written = tallies.add(session, name);
    long commitTs = written.commit().orElseThrow().timestamp();
    long began = load.kernel.nanos();
    try {
      long shown =
          session.guarded(
              "await of a mirror",
              () -> {
                mirror.await(commitTs, Session.LONG_TIMEOUT);
                return mirror.getOrDefault(name, 0L);
              });
      load.check(
          shown >= written.numbers().get(0),
          () -> "a mirror shows tally " + name + " at " + shown + " after " + written);
      return commitTs;
    } catch (KvException e) {
      load.check(!session.isQuietSince(began), () -> "without a fault, a mirror ends with " + e);
      throw e;
    }
  }

  private void checkAge(Session session, KvMirror<String, Long> mirror) {
    String name = anyName();
    long newAsOf = load.kernel.nanos() - mirror.age().toNanos();
    long shown = session.guarded("get of a mirror", () -> mirror.getOrDefault(name, 0L));
    tallies.checkSeen("a mirror", name, shown, newAsOf);
  }

  private String anyName() {
    return Tallies.NAMES.get(load.random.nextInt(Tallies.NAMES.size()));
  }

  /** Keeps its position with its copy, so each commit must arrive once. It fails now and then. */
  private final class Feed implements FeedHandler<String, Long> {
    private final Session session;
    private Map<String, Long> copy = new HashMap<>();
    private long position;

    Feed(Session session) {
      this.session = session;
    }

    @Override
    public long position() {
      return position;
    }

    @Override
    public void reload(Stream<MapChange<String, Long>> entries, long at) {
      Map<String, Long> loaded = new HashMap<>();
      entries.forEach(entry -> loaded.put(entry.key(), entry.value()));
      copy.forEach((name, before) -> check(loaded.getOrDefault(name, 0L) >= before, loaded));
      copy = loaded;
      position = at;
    }

    @Override
    public void apply(List<MapChange<String, Long>> changes, long at) throws IOException {
      if (load.isRunning() && load.random.nextInt(50) == 0) {
        throw new IOException("the handler fails");
      }
      check(at > position, at);
      for (MapChange<String, Long> change : changes) {
        long next = copy.getOrDefault(change.key(), 0L) + 1;
        check(Objects.equals(change.value(), next), change.value());
        copy.put(change.key(), next);
      }
      position = at;
    }

    private void check(boolean holds, @Nullable Object arrived) {
      load.check(
          holds || session.hasCrashed(),
          () -> "a feed with " + copy + " at " + position + " gets " + arrived);
    }
  }
}
