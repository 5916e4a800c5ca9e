// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.records.internal.JobFailure;
import io.kvorum.records.internal.Json;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The part of a job's state that its ticket has no room for. A plain job has none until an attempt
 * fails. Workers of 0.5 neither update nor delete details, so details never prove that a job
 * exists.
 *
 * @param dueMillis the time in the key of the payload
 * @param path where the ticket was put last; only a hint
 * @param error why the job last went back to the queue; empty if it never did
 * @param failure when and where the error arose
 * @param losses how many processes in a row were lost while they held the job
 * @param deferrals how many workers in a row could not read the job
 * @param interruptions how many runs have ended without a result, and without counting as a failure
 */
public record JobDetails(
    long dueMillis,
    String path,
    Map<String, String> headers,
    String error,
    @Nullable JobFailure failure,
    int losses,
    int deferrals,
    int interruptions) {

  static final JobDetails NONE = of(Map.of());

  private static final int MAX_HEADER_BYTES = 8 * 1024;

  /** One loss is an everyday event. After two, the job may be the cause. */
  private static final int SUSPICIOUS_LOSSES = 2;

  public static JobDetails of(Map<String, String> headers) {
    return new JobDetails(0, "", headers, "", null, 0, 0, 0);
  }

  static void checkHeaders(Map<String, String> headers) {
    if (!headers.isEmpty()) {
      headers.forEach((name, value) ->
          Preconditions.notNull(
              value, "header " + Preconditions.notNull(name, "the name of a header")));
      Preconditions.between(
          Json.bytes(new LinkedHashMap<>(headers)).length,
          0,
          MAX_HEADER_BYTES,
          "the headers' size in bytes");
    }
  }

  public static JobDetails parse(byte @Nullable [] bytes) {
    if (bytes == null) {
      return NONE;
    }
    Map<String, Object> json = Json.parse(bytes);
    Map<String, String> headers = new LinkedHashMap<>();
    Json.object(json.get("headers"))
        .forEach((name, value) -> headers.put(name, Json.string(value)));
    return new JobDetails(
        Long.parseLong(String.valueOf(json.get("due"))),
        Json.string(json.get("path")),
        Collections.unmodifiableMap(headers),
        Json.string(json.get("error")),
        JobFailure.of(json),
        Integer.parseInt(String.valueOf(json.get("losses"))),
        Integer.parseInt(String.valueOf(json.get("deferrals"))),
        Integer.parseInt(String.valueOf(json.getOrDefault("interruptions", 0))));
  }

  public byte[] bytes() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("due", new Json.Numeral(Long.toString(dueMillis)));
    json.put("path", path);
    json.put("headers", headers);
    json.put("error", error);
    json.put("losses", new Json.Numeral(Integer.toString(losses)));
    json.put("deferrals", new Json.Numeral(Integer.toString(deferrals)));
    if (interruptions > 0) {
      json.put("interruptions", new Json.Numeral(Integer.toString(interruptions)));
    }
    if (failure != null) {
      failure.addTo(json);
    }
    return Json.bytes(json);
  }

  /** Whether the job may be killing processes. A process holds one such job at a time. */
  public boolean isSuspect() {
    return losses >= SUSPICIOUS_LOSSES;
  }

  public JobDetails at(String newPath, JobTicket ticket) {
    return new JobDetails(
        ticket.dueMillis(), newPath, headers, error, failure, losses, deferrals, interruptions);
  }

  JobDetails failed(String why, JobFailure last) {
    return new JobDetails(dueMillis, path, headers, why, last.after(failure), 0, 0, interruptions);
  }

  JobDetails lost(JobFailure last) {
    return new JobDetails(
        dueMillis,
        path,
        headers,
        "its worker was lost",
        last.after(failure),
        losses + 1,
        deferrals,
        interruptions);
  }

  JobDetails deferred(String why, JobFailure last) {
    return new JobDetails(
        dueMillis, path, headers, why, last.after(failure), losses, deferrals + 1, interruptions);
  }

  JobDetails interrupted() {
    return new JobDetails(
        dueMillis, path, headers, error, failure, losses, deferrals, interruptions + 1);
  }

  JobDetails postponed() {
    return new JobDetails(dueMillis, path, headers, "", null, 0, 0, interruptions);
  }

  JobDetails withoutFailure() {
    return new JobDetails(dueMillis, path, headers, error, null, losses, deferrals, interruptions);
  }

  /** About the memory that the texts take, in bytes. */
  int size() {
    return error.length()
        + headers.entrySet().stream()
            .mapToInt(each -> each.getKey().length() + each.getValue().length())
            .sum();
  }
}
