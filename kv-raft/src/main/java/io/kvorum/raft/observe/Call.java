// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.observe;

/** The kinds of calls that a {@link TimeObserver} is notified of, synchronous or not. */
public enum Call {
  /** {@code put}. */
  PUT(true),
  /** {@code delete}. */
  DELETE(true),
  /** {@code deletePrefix}. */
  DELETE_PREFIX(true),
  /** {@code write} of several mutations, of one mutation with an expiry, or of updates. */
  WRITE(true),
  /** {@code putStream}, including the time to read the stream. */
  STREAM(true),
  /** {@code transact}, including all runs of its body. */
  TRANSACTION(true),
  /** {@code get}. */
  GET(false),
  /** {@code scan} and {@code reverseScan}. */
  SCAN(false),
  /** {@code openCursor} and {@code openStream}, until the first entry or byte can be read. */
  OPEN(false);

  private final boolean write;

  Call(boolean write) {
    this.write = write;
  }

  /** Returns whether the call goes through the log. */
  public boolean isWrite() {
    return write;
  }
}
