// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.internal.call.StackReserve;
import java.util.function.Function;

/**
 * An entry of a map that lives as long as its lease, see {@link Lease#register}. Thread-safe.
 *
 * <pre>{@code
 * try (Announcement<String> state = lease.register(services, "orders-1", "starting")) {
 *   state.update("up");
 * }
 * }</pre>
 */
public final class Announcement<V> implements AutoCloseable {

  private final Function<V, AnnouncedKey> announcer;
  private final Object mutex = new Object();

  // guarded by mutex
  private AnnouncedKey entry;
  private boolean isClosed;

  Announcement(Function<V, AnnouncedKey> announcer, V value) {
    this.announcer = announcer;
    this.entry = announcer.apply(value);
  }

  /**
   * Announces another value of the key, in one commit: readers see no gap. If this call throws, the
   * lease keeps the earlier value.
   *
   * @throws IllegalStateException if this announcement or its lease is closed
   */
  public void update(V value) {
    synchronized (mutex) {
      if (isClosed) {
        throw new IllegalStateException("the announcement is closed");
      }
      entry = announcer.apply(value);
    }
  }

  /**
   * Removes the entry, even in an interrupted thread. A value that was written or announced later
   * stays. If the store cannot be reached, the lease tries again until it is closed. A second close
   * does nothing.
   */
  @Override
  public void close() {
    synchronized (mutex) {
      StackReserve.check();
      isClosed = true;
      AnnouncedKey last = entry;
      last.renewer.runAndAwait(last::close, last.left);
    }
  }
}
