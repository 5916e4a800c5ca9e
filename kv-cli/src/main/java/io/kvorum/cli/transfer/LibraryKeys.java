// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/** The keys of locks, semaphores and elections. A copy of one would have no holder to end it. */
final class LibraryKeys {

  static final String PREFIX = "kvorum.lock/";

  private static final byte[] BYTES = PREFIX.getBytes(UTF_8);

  private LibraryKeys() {}

  static boolean include(byte[] key) {
    return key.length >= BYTES.length
        && Arrays.equals(key, 0, BYTES.length, BYTES, 0, BYTES.length);
  }
}
