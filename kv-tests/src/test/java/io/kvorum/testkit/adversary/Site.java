// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A place in the code at which a thread may pause; see {@link PausePoints}. Each kind of request has
 * sites of its own, so a place that each heartbeat passes is still rare in a vote. Thread-safe.
 */
public final class Site {

  private static final List<List<Site>> ALL = new CopyOnWriteArrayList<>(); // by place and kind
  private static final ThreadLocal<Kind> HANDLED = ThreadLocal.withInitial(() -> Kind.CALL);

  private static volatile Consumer<Site> visitor = _ -> {};

  private final String name;
  private long passes; // without a lock: an estimate will do

  private Site(String place, Kind kind) {
    this.name = kind == Kind.CALL ? place : place + " with a " + kind;
  }

  /** Adds a place, and returns its number. */
  static synchronized int register(String place) {
    ALL.add(Stream.of(Kind.values()).map(kind -> new Site(place, kind)).toList());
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
    Site site = ALL.get(place).get(HANDLED.get().ordinal());
    site.passes++;
    visitor.accept(site);
  }

  /** How many sites threads have passed in this JVM. */
  static long reached() {
    return ALL.stream().flatMap(List::stream).filter(site -> site.passes > 0).count();
  }

  String name() {
    return name;
  }

  /** How often threads have passed it in this JVM. */
  long passes() {
    return passes;
  }
}
