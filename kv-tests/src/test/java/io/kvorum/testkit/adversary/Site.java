// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * A place in the code at which a thread may pause; see {@link PausePoints}. Each kind of request
 * has sites of its own, so a place that each heartbeat passes is still rare in a vote. Thread-safe.
 */
public final class Site {

  private static final List<Map<Kind, Site>> ALL = new CopyOnWriteArrayList<>(); // by place
  private static final ThreadLocal<Kind> HANDLED = ThreadLocal.withInitial(() -> Kind.CALL);

  private static volatile Consumer<Site> visitor = _ -> {};

  private final String name;
  private final Kind kind;
  private final boolean isInRaft;
  private long passes; // without a lock: an estimate will do

  private Site(String place, Kind kind, boolean isInRaft) {
    this.kind = kind;
    this.isInRaft = isInRaft;
    this.name = kind == Kind.CALL ? place : place + " with a " + kind;
  }

  /** Adds a place, and returns its number. */
  static synchronized int register(String place, boolean isInRaft) {
    Map<Kind, Site> sites = new EnumMap<>(Kind.class);
    List.of(Kind.values()).forEach(kind -> sites.put(kind, new Site(place, kind, isInRaft)));
    ALL.add(sites);
    return ALL.size() - 1;
  }

  /** Has each thread that passes a site from now on run this code. */
  static void visit(Consumer<Site> code) {
    visitor = code;
  }

  /** This thread handles a request of this kind from now on. */
  static void handles(Kind kind) {
    HANDLED.set(kind);
  }

  /** Called by the rewritten classes. */
  public static void pass(int place) {
    Site site = Objects.requireNonNull(ALL.get(place).get(HANDLED.get()));
    site.passes++;
    visitor.accept(site);
  }

  /** How many sites threads have passed in this JVM. */
  static long reached() {
    return ALL.stream()
        .flatMap(sites -> sites.values().stream())
        .filter(site -> site.passes > 0)
        .count();
  }

  String name() {
    return name;
  }

  /** Of the request that its threads handle. */
  Kind kind() {
    return kind;
  }

  /** Whether it lies in the code that changes roles, terms and votes. */
  boolean isInRaft() {
    return isInRaft;
  }

  /** How often threads have passed it in this JVM. */
  long passes() {
    return passes;
  }
}
