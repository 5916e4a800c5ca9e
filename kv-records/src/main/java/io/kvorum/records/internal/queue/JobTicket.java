// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The state of a job, without its payload. The key that holds the ticket says whether the job is
 * ready, delayed, claimed, behind another job, or dead.
 *
 * @param id in its stored form, see {@link JobIds}
 * @param dueMillis when the job first became, or will become, due
 * @param failures the attempts that count against the job
 * @param isMarked whether {@link JobDetails} were written. A worker of 0.5 drops the mark
 */
public record JobTicket(
    String id,
    long dueMillis,
    boolean isDelayed,
    int failures,
    boolean isMarked,
    @Nullable String orderingKey) {

  private static final int TIME_DIGITS = 12;

  public static JobTicket parse(String text) {
    String[] parts = text.split(" ", 5);
    return new JobTicket(
        parts[0],
        Long.parseLong(parts[1]),
        parts[2].equals("later"),
        Integer.parseInt(parts[3]),
        parts[3].startsWith("+"),
        parts.length == 5 ? parts[4] : null);
  }

  public static JobTicket parse(byte[] bytes) {
    return parse(new String(bytes, UTF_8));
  }

  String text() {
    return id
        + " "
        + dueMillis
        + (isDelayed ? " later " : " now ")
        + (isMarked ? "+" : "")
        + failures
        + (orderingKey == null ? "" : " " + orderingKey);
  }

  public byte[] bytes() {
    return text().getBytes(UTF_8);
  }

  JobTicket failed() {
    return new JobTicket(id, dueMillis, isDelayed, failures + 1, isMarked, orderingKey);
  }

  JobTicket marked() {
    return new JobTicket(id, dueMillis, isDelayed, failures, true, orderingKey);
  }

  public JobTicket unordered() {
    return new JobTicket(id, dueMillis, isDelayed, failures, isMarked, null);
  }

  JobTicket rescheduled(long nowMillis, long delayMillis) {
    return new JobTicket(id, nowMillis + delayMillis, delayMillis > 0, failures, true, orderingKey);
  }

  /** Ready, at its own time unless that is still to come. */
  JobTicket dueBy(long nowMillis) {
    return new JobTicket(id, Math.min(dueMillis, nowMillis), false, failures, true, orderingKey);
  }

  /** False for a plain job, whose details are therefore neither read nor deleted. */
  public boolean mayHaveDetails() {
    return isMarked || !JobIds.isPlain(id, dueMillis);
  }

  /** The id as the application knows it. */
  public String jobId() {
    return JobIds.decode(id);
  }

  /** The end of the job's keys. Positions sort by time. */
  public String position() {
    return position(dueMillis, id);
  }

  public static String position(long millis, String id) {
    return HexFormat.of().toHexDigits(Math.max(0, millis), TIME_DIGITS) + id;
  }

  public static String idOf(String position) {
    return position.substring(TIME_DIGITS);
  }

  public static long millisOf(String position) {
    return HexFormat.fromHexDigitsToLong(position, 0, TIME_DIGITS);
  }
}
