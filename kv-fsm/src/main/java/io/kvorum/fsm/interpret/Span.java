// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

/** A fact about two timestamps that the log shows and the store does not keep. */
public record Span(Kind kind, long from, long to) {

  /** Their order is stored. */
  public enum Kind {
    /** With the start of a term, the log has leapt over the timestamps between the two. */
    SKIPPED,

    /** A lease has announced the versions of the first timestamp, and kept one until the second. */
    LEASED,

    /** This replica has not seen the entries between the two, and so knows none of their spans. */
    UNSEEN,

    /** An {@link #UNSEEN} span begins at the first timestamp, and its end is not known yet. */
    COPYING
  }
}
