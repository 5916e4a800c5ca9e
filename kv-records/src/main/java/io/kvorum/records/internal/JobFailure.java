// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.internal.ProcessName;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * When and where the last attempt of a job failed.
 *
 * @param since the first failure that is known, since the job was enqueued, postponed or retried
 * @param process null if it was a lost process of a release before 0.7
 * @param frame the line that threw, as in a stack trace; null after a timeout or a lost process
 */
public record JobFailure(
    Instant at, Instant since, @Nullable ProcessName process, @Nullable String frame) {

  /** Reads the field that {@link #addTo} writes. Releases before 0.7 omit or drop it. */
  public static @Nullable JobFailure of(Map<String, Object> owner) {
    if (!owner.containsKey("failure")) {
      return null;
    }
    Map<String, Object> json = Json.object(owner.get("failure"));
    return new JobFailure(
        Instant.ofEpochMilli(Long.parseLong(String.valueOf(json.get("at")))),
        Instant.ofEpochMilli(Long.parseLong(String.valueOf(json.get("since")))),
        json.get("process") instanceof String name ? ProcessName.parse(name) : null,
        json.get("frame") instanceof String frame ? frame : null);
  }

  public void addTo(Map<String, Object> owner) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("at", new Json.Numeral(Long.toString(at.toEpochMilli())));
    json.put("since", new Json.Numeral(Long.toString(since.toEpochMilli())));
    json.put("process", process == null ? null : process.toString());
    json.put("frame", frame);
    owner.put("failure", json);
  }

  /** This failure as the successor of an earlier one. */
  public JobFailure after(@Nullable JobFailure earlier) {
    return earlier == null ? this : new JobFailure(at, earlier.since, process, frame);
  }
}
