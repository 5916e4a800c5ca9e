// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The time that a thread has spent in the run queue of Linux: ready to run, but without a core. */
final class CoreWaits {
  private static final Pattern SECOND_FIELD = Pattern.compile("\\d+ (\\d{1,18}) ");
  private static final int MAX_BYTES = 64;
  private static final boolean IS_KNOWN = read() >= 0;

  private CoreWaits() {}

  /** Of the calling thread, since its start; negative if unknown. Takes some microseconds. */
  static long nanos() {
    return IS_KNOWN ? read() : -1;
  }

  /* A channel would close itself in a thread that is interrupted. */
  private static long read() {
    try (InputStream in = new FileInputStream("/proc/thread-self/schedstat")) {
      byte[] line = new byte[MAX_BYTES];
      Matcher field =
          SECOND_FIELD.matcher(new String(line, 0, Math.max(0, in.read(line)), ISO_8859_1));
      return field.lookingAt() ? Long.parseLong(field.group(1)) : -1;
    } catch (IOException _) {
      return -1;
    }
  }
}
