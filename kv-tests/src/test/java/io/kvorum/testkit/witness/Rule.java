// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.witness;

/** The rules of Raft that messages can show to be broken. */
public enum Rule {
  /** A replica gives one vote in a term, and a candidate gives it to itself. */
  ONE_VOTE,

  /** A term has one leader. */
  ONE_LEADER,

  /** A leader has the votes of a majority of the voters that its first entry names. */
  ELECTED,

  /** An entry that a replica confirms counts in its next vote, whichever answer leaves first. */
  VOTE_COUNTS_ENTRIES,

  /** Two entries with one index and term are equal, and so are the entries before them. */
  LOG_MATCHING,

  /** A leader never replaces an entry of its log. */
  LEADER_ONLY_APPENDS,

  /** An entry is committed only once a majority has confirmed it, or a later one, in its term. */
  COMMIT,

  /** A leader is elected with all entries that earlier leaders commit. */
  LEADER_COMPLETENESS
}
