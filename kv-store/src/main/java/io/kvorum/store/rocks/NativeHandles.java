// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.store.rocks.db.NativeHandle;
import java.util.List;

/**
 * Counts the native objects that are open in this process: databases, iterators, pinned views. With
 * the system property {@value #LEAK_DETECTION_PROPERTY} set to true when the class is loaded, it
 * also lists them with the stack that opened each. This costs a stack trace for every object, so it
 * is meant for tests. Thread-safe.
 */
public final class NativeHandles {

  /** The system property that turns the list on. */
  public static final String LEAK_DETECTION_PROPERTY = NativeHandle.LEAK_DETECTION_PROPERTY;

  private NativeHandles() {}

  /**
   * An open native object.
   *
   * @param what the kind of object
   * @param openedAt carries the stack that opened it
   */
  public record Open(String what, Throwable openedAt) {}

  /**
   * Returns how many native objects are open: 0 when every store, cursor and snapshot was closed.
   */
  public static long count() {
    return NativeHandle.count();
  }

  /**
   * Returns all native objects that are open now, in no order; always empty when {@link
   * #isDetecting} is false.
   */
  public static List<Open> list() {
    return NativeHandle.kept().stream()
        .map(handle -> new Open(handle.what(), handle.openedAt()))
        .toList();
  }

  /** Returns whether leak detection is on, so that {@link #list} reports the open objects. */
  public static boolean isDetecting() {
    return NativeHandle.DETECTING;
  }
}
