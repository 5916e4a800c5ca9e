// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.history.Latin;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A map whose keys come and go, with a mirror and a feed at each caller. A key never returns, so a
 * copy that misses a removal stays wrong. At the end each copy must equal the map.
 */
final class Rosters implements Workload {

  private static final String PREFIX = "roster/";
  private static final KeyRange RANGE = KeyRange.prefix(Latin.bytes(PREFIX));
  private static final int SIZE = 4;

  private record Copies(
      Session session, KvMirror<String, Long> mirror, FedCopy<String> fed, BackgroundTask feed) {}

  private final Load load;
  private final Set<String> followers = new HashSet<>();
  private final List<Copies> copies = new ArrayList<>();
  private final List<String> present = new ArrayList<>();
  private long number;

  Rosters(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of(PREFIX, PREFIX + "5", "roster0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    if (followers.add(session.name())) {
      follow(session);
    }
    add(session);
    if (present.size() > SIZE) {
      String key = present.remove(load.random.nextInt(present.size()));
      session.call("remove", kv -> map(kv).remove(key));
    }
  }

  private void add(Session session) {
    String key = load.random.nextInt(10) + "-" + ++number;
    session.call("put", kv -> map(kv).put(key, 0L));
    present.add(key);
  }

  private void follow(Session session) {
    KvMap<String, Long> map = map(session.kv());
    try {
      KvMirror<String, Long> mirror =
          session.guarded("mirror", () -> map.mirror(100_000, Session.LONG_TIMEOUT));
      FedCopy<String> fed = new FedCopy<>();
      copies.add(new Copies(session, mirror, fed, map.feed(fed)));
    } catch (KvException e) {
      followers.remove(session.name());
      throw e;
    }
  }

  @Override
  public void judge(Session session) {
    add(session);
    for (Copies one : copies) {
      one.session.awaitFollower("a mirror", RANGE, () -> shows(one.mirror, stored(session)));
      one.session.awaitFollower("a feed", RANGE, () -> stored(session).equals(one.fed.entries));
    }
    for (Copies one : copies) {
      one.session.process().execute(one.mirror::close);
      one.session.process().execute(one.feed::close);
    }
    copies.clear();
    followers.clear();
  }

  /* A write with an unknown outcome may still arrive, so each comparison reads the map. */
  private static Map<String, Long> stored(Session session) {
    return session.call("stream", kv -> toMap(map(kv).stream()));
  }

  private static boolean shows(KvMirror<String, Long> mirror, Map<String, Long> entries) {
    try {
      return toMap(mirror.stream()).equals(entries);
    } catch (KvException e) {
      return false; // the cluster has healed, so the mirror must recover
    }
  }

  private static Map<String, Long> toMap(Stream<? extends Map.Entry<String, Long>> entries) {
    return entries.collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static KvMap<String, Long> map(ReplicatedKv kv) {
    return kv.map(PREFIX, Codec.utf8(), Codec.int64());
  }
}
