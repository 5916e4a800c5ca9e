// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

/** What an undo does with one key. */
enum Verdict {
  BRING_BACK("bring back"),
  REPLACE("replace"),
  DELETE("delete"),
  KEEP_NEWER("keep newer"),
  /** Its old value would have expired by now. */
  EXPIRED("expired"),
  /** It belongs to a lock, a lease or an HTTP session. */
  LEFT_OUT("left out"),
  /** It has its old value, or the mistake has not touched it. */
  UNCHANGED("unchanged");

  private final String label;

  Verdict(String label) {
    this.label = label;
  }

  String label() {
    return label;
  }

  boolean writes() {
    return this == BRING_BACK || this == REPLACE || this == DELETE;
  }
}
