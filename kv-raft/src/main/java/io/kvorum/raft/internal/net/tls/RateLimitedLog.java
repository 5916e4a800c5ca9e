// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.raft.internal.runtime.Ticker;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Warnings about messages from others. A refused peer tries again at once, so the same line is
 * written once in ten minutes. Thread-safe.
 */
public final class RateLimitedLog {

  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int MOST = 100;

  private final Logger log;

  // guarded by itself
  private final Map<String, Long> said =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
          return size() > MOST;
        }
      };

  public RateLimitedLog(Logger log) {
    this.log = log;
  }

  /** Writes this line, unless it was written a short while ago. */
  public void say(String line) {
    long now = Ticker.SYSTEM.nanos();
    synchronized (said) {
      Long last = said.get(line);
      if (last != null && now - last < QUIET_NANOS) {
        return;
      }
      said.remove(line);
      said.put(line, now);
    }
    log.warn("{}", line);
  }
}
