// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.text.Terminal;
import java.util.List;

/**
 * Tells how to revert a command that writes in many commits.
 *
 * @param before a timestamp below all its commits
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record WayBack(Terminal terminal, byte[] prefix, long before) {

  /** Precedes the first write, because a killed command says nothing more. */
  public void announce() {
    terminal.say(
        "if the import is interrupted, run it again, or discard all writes to this prefix from now on "
            + new UndoRequest(prefix, before, 0, true, List.of()));
  }

  /** Follows the last write. This undo keeps later writes, but not those beside the command. */
  public void conclude(String what, long lastCommitTs) {
    terminal.say(
        what
            + ", together with all other writes to this prefix while it ran "
            + new UndoRequest(prefix, before, lastCommitTs, false, List.of()));
  }
}
