// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.raft.internal.tool.Parts;

/** What a node wants to know of a group that lives on others. */
enum Question {
  FIND(32),
  GET(33),
  SCAN(34),
  RECORD(35),
  RECORDS(36),
  TIME(37);

  private static final int FIRST = 32;

  private final int code;

  Question(int code) {
    this.code = code;
  }

  /** A message that begins with this question. */
  Parts.Writer begin() {
    return new Parts.Writer().kind(code);
  }

  /** Whether a call is one of these, by its first byte. */
  static boolean is(int code) {
    return code >= FIRST && code < FIRST + values().length;
  }

  static Question of(int code) {
    for (Question question : values()) {
      if (question.code == code) {
        return question;
      }
    }
    throw new IllegalArgumentException("there is no question " + code);
  }
}
