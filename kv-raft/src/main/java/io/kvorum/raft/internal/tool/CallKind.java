// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import io.kvorum.raft.internal.tls.Right;
import java.io.IOException;
import java.util.stream.Stream;

/** What a caller wants; the package specifies the rest of each message. */
public enum CallKind {
  STATUS(1),
  GET(2),
  WRITE(3),
  ENTRIES(4),
  NEXT(5),
  COPY(6),
  PART(7),
  DONE(8),
  RELOCATE(9);

  private final int code;

  CallKind(int code) {
    this.code = code;
  }

  /** A message that begins with this kind. */
  Parts.Writer begin() {
    return new Parts.Writer().kind(code);
  }

  /**
   * What a caller needs for the call that begins with this code; the most if it is none of these.
   */
  public static Right rightFor(int code) {
    return Stream.of(values())
        .filter(kind -> kind.code == code)
        .map(CallKind::right)
        .findAny()
        .orElse(Right.ADMIN);
  }

  private Right right() {
    return switch (this) {
      case STATUS, GET, ENTRIES, NEXT, COPY, PART, DONE -> Right.READ;
      case WRITE -> Right.WRITE;
      case RELOCATE -> Right.ADMIN;
    };
  }

  static CallKind read(Parts.Reader message) throws IOException {
    int code = message.kind();
    for (CallKind kind : values()) {
      if (kind.code == code) {
        return kind;
      }
    }
    throw new IOException("a call of kind " + code + ", which this release does not know");
  }
}
