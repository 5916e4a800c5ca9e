// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.StoreFailedException;
import org.jspecify.annotations.Nullable;

/** The records of a database, as they are now or were at one moment. */
public interface RecordReader {

  byte @Nullable [] get(byte[] key);

  /** The records {@code from <= key < to}. */
  RecordIterator records(byte[] from, byte[] to);

  /** Throws a miss if this reader serves a thread that must not wait. */
  default void checkMayWait() {}

  /** Stops the store because its records contradict each other; returns the exception to throw. */
  StoreFailedException damaged(String what);
}
