// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.internal.call.Preconditions;
import java.net.URLDecoder;
import java.util.HexFormat;
import java.util.UUID;

/**
 * The stored form of job ids. A generated id contains its job's due time, so a plain job can be
 * found without an index. An id that the caller chose is escaped to fit into keys and tickets.
 */
public final class JobIds {

  private static final int MAX_BYTES = 256;
  private static final int LENGTH = 32;

  /** The index of the digit that follows the time. In ids of 0.5 it is the version of a UUID. */
  private static final int KIND = 12;

  private static final char PLAIN = 'a';
  private static final char WITH_HEADERS = 'b';
  private static final char LEGACY = '4';
  private static final HexFormat HEX = HexFormat.of();

  private JobIds() {}

  static String generate(long dueMillis, boolean hasHeaders, int sequence) {
    return JobTicket.position(dueMillis, "")
        + (hasHeaders ? WITH_HEADERS : PLAIN)
        + HEX.toHexDigits(sequence, 5)
        + HEX.toHexDigits(UUID.randomUUID().getLeastSignificantBits(), 14);
  }

  /** Whether the id was generated for a job without headers. It then begins like a position. */
  static boolean isPlain(String id) {
    return isOfKind(id, PLAIN);
  }

  static boolean isPlain(String id, long dueMillis) {
    return isPlain(id) && JobTicket.millisOf(id) == dueMillis;
  }

  /** Whether release 0.5 may have generated the id. Only a scan finds such a job. */
  public static boolean isLegacy(String id) {
    return isOfKind(id, LEGACY);
  }

  private static boolean isOfKind(String id, char kind) {
    return id.length() == LENGTH
        && id.charAt(KIND) == kind
        && id.chars().allMatch(HexFormat::isHexDigit);
  }

  /** Checks and encodes the id of a new job. */
  static String choose(String id) {
    Preconditions.between(
        Codec.utf8().encode(Preconditions.notNull(id, "id")).length,
        1,
        MAX_BYTES,
        "the id's size in bytes");
    return encode(id);
  }

  static String encode(String id) {
    StringBuilder stored = new StringBuilder();
    for (byte each : Codec.utf8().encode(Preconditions.notNull(id, "id"))) {
      if (each > ' ' && each < '~' && each != '/' && each != '%') {
        stored.append((char) each);
      } else {
        stored.append('%').append(HEX.toHexDigits(each));
      }
    }
    return stored.toString();
  }

  public static String decode(String stored) {
    return stored.indexOf('%') < 0 ? stored : URLDecoder.decode(stored.replace("+", "%2b"), UTF_8);
  }
}
