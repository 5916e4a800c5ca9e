// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** A place in the code at which a thread may pause; see {@link PausePoints}. Thread-safe. */
public final class Site {

  private static final List<Site> ALL = new CopyOnWriteArrayList<>();

  private static volatile Consumer<Site> visitor = _ -> {};

  private final String place;
  private long passes; // without a lock: an estimate will do

  private Site(String place) {
    this.place = place;
  }

  /** Adds a site, and returns its number. */
  static synchronized int register(String place) {
    ALL.add(new Site(place));
    return ALL.size() - 1;
  }

  /** Has each thread that passes a site from now on run this code. */
  static void visit(Consumer<Site> code) {
    visitor = code;
  }

  /** Called by the rewritten classes. */
  public static void pass(int number) {
    Site site = ALL.get(number);
    site.passes++;
    visitor.accept(site);
  }

  /** How many sites threads have passed in this JVM. */
  static long reached() {
    return ALL.stream().filter(site -> site.passes > 0).count();
  }

  String place() {
    return place;
  }

  /** How often threads have passed it in this JVM. */
  long passes() {
    return passes;
  }
}
