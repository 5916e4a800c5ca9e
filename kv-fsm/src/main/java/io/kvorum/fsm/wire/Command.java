// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import java.util.List;
import java.util.OptionalLong;

/**
 * A decoded command: the requests of one log entry.
 *
 * @param clockHint the leader's clock when it proposed the entry, as a timestamp; 0 when there is
 *     none
 * @param requests at least one, carried out in order
 */
public record Command(long clockHint, List<Request> requests) {

  public Command {
    requests = List.copyOf(requests);
  }

  /** The feature level that all its requests together need. */
  public int level() {
    return requests.stream().mapToInt(Request::level).max().orElse(1);
  }

  /** The same requests with another clock hint. */
  public Command withClockHint(long hint) {
    return new Command(hint, requests);
  }

  /** The timestamp to which the command follows other groups; empty if it does anything else. */
  public OptionalLong followsTo() {
    long highest = 0;
    for (Request request : requests) {
      if (!(request instanceof Request.Clock clock) || !clock.kind().follows()) {
        return OptionalLong.empty();
      }
      highest = Math.max(highest, clock.atLeast());
    }
    return OptionalLong.of(highest);
  }
}
