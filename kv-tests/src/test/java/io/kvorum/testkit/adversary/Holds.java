// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The messages and threads that are held. A race needs two things at one node at once, and a fixed
 * delay seldom brings them together. So a hold may also end with an event at its node. Thread-safe.
 */
final class Holds {

  /** What happens at a node. */
  enum Verb {
    /** It sends a request. */
    ASKS,
    /** A request to it is on its way. */
    IS_ASKED,
    /** A request arrives. */
    GETS,
    /** It sends an answer. */
    ANSWERS,
    /** A thread pauses while it handles a request. */
    PAUSES
  }

  record Event(Verb verb, Kind kind) {}

  /** One message or thread. */
  static final class Hold {
    private final String node;
    private final long untilNanos;
    private final @Nullable Event end;
    private volatile boolean isReleased;

    private Hold(String node, long millis, @Nullable Event end) {
      this.node = node;
      this.untilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
      this.end = end;
    }

    boolean isOver() {
      return isReleased || System.nanoTime() - untilNanos >= 0;
    }

    /** Blocks until it is over. As on a busy processor, an interrupt ends nothing. */
    synchronized void await() {
      boolean isInterrupted = false;
      while (!isOver()) {
        try {
          TimeUnit.NANOSECONDS.timedWait(this, untilNanos - System.nanoTime());
        } catch (InterruptedException e) {
          isInterrupted = true;
        }
      }
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }

    private synchronized void release() {
      isReleased = true;
      notifyAll();
    }
  }

  private final Set<Hold> open = ConcurrentHashMap.newKeySet();

  /** Begins a hold that ends after this time, or with this event at the node. */
  Hold begin(String node, long millis, @Nullable Event end) {
    Hold hold = new Hold(node, millis, end);
    open.add(hold);
    return hold;
  }

  /** Ends the holds that wait for this event, and tells whether there were any. */
  boolean happens(String node, Event event) {
    open.removeIf(Hold::isOver);
    boolean ends = false;
    for (Hold hold : open) {
      if (event.equals(hold.end) && node.equals(hold.node)) {
        hold.release();
        ends = true;
      }
    }
    return ends;
  }

  void releaseAll() {
    open.forEach(Hold::release);
  }
}
