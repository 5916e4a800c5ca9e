// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.KvException;
import io.kvorum.api.KvMirror;
import io.kvorum.api.UpdateResult;
import java.util.ArrayList;
import java.util.List;

/** Mirrors of the {@link Tallies}: they never go back, and are as new as they say. */
final class Mirrors implements Workload {

  private static final int MAX_OPEN = 2;

  private final Load load;
  private final Tallies tallies;
  private int open;

  Mirrors(Load load, Tallies tallies) {
    this.load = load;
    this.tallies = tallies;
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    if (open < MAX_OPEN) {
      open++;
      try {
        follow(session, load.kernel.nanos() + load.oneOf(1, 5, 20) * SECOND);
      } finally {
        open--;
      }
    }
  }

  @Override
  public void judge(Session session) {
    if (load.isDataKept()) {
      follow(session, 0);
    }
  }

  private void follow(Session session, long end) {
    List<KvMirror<String, Long>> opened = new ArrayList<>();
    try {
      boolean unused =
          session.guarded(
              "mirror",
              () -> opened.add(Tallies.map(session.kv()).mirror(10, Session.LONG_TIMEOUT)));
      KvMirror<String, Long> mirror = opened.get(0);
      mirror.onChange(
          (name, before, now) ->
              load.check(
                  before == null || session.hasCrashed() || (now != null && now > before),
                  () -> "a mirror of tally " + name + " goes from " + before + " to " + now));
      checkOwnWrite(session, mirror);
      while (load.kernel.nanos() < end && session.goesOn()) {
        load.kernel.sleep(load.random.nextLong(1_000 * MILLI));
        checkAge(session, mirror);
      }
    } finally {
      opened.forEach(KvMirror::close);
    }
  }

  private void checkOwnWrite(Session session, KvMirror<String, Long> mirror) {
    String name = anyName();
    UpdateResult written = tallies.add(session, name);
    long began = load.kernel.nanos();
    try {
      long shown =
          session.guarded(
              "await of a mirror",
              () -> {
                mirror.await(written.commit().orElseThrow().timestamp(), Session.LONG_TIMEOUT);
                return mirror.getOrDefault(name, 0L);
              });
      load.check(
          shown >= written.numbers().get(0),
          () -> "a mirror shows tally " + name + " at " + shown + " after " + written);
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
}
