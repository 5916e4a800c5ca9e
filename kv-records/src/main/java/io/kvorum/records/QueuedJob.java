// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonValue;
import io.kvorum.api.Codec;
import io.kvorum.records.internal.JobEntry;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A job of a {@link WorkQueue} at the moment it was read. Immutable. Jackson serializes it as an
 * object with one property for each accessor.
 *
 * @param <J> the type of the payload
 * @since 0.6
 */
public final class QueuedJob<J> {

  private final JobEntry job;
  private final Codec<J> codec;

  QueuedJob(JobEntry job, Codec<J> codec) {
    this.job = job;
    this.codec = codec;
  }

  /** Returns the {@link Job#id}. */
  public String id() {
    return job.id();
  }

  /** Returns the state, judged by the {@linkplain WorkQueue.Builder#clock queue's clock}. */
  public JobState state() {
    return job.state();
  }

  /** Returns the payload; empty if this version cannot decode it. */
  public Optional<J> payload() {
    return decode(codec, job.json().getBytes(UTF_8));
  }

  /** Returns the payload as it is stored. */
  public String json() {
    return job.json();
  }

  /** Returns the {@link Job#headers}. */
  public Map<String, String> headers() {
    return job.headers();
  }

  /** Returns when the job became or becomes due. Before a retry, this is the time of the retry. */
  public Instant dueAt() {
    return job.dueAt();
  }

  /** Returns the number of failed attempts. */
  public int attempts() {
    return job.attempts();
  }

  /** Returns why the last attempt failed, or why a worker could not take the job. */
  public Optional<String> error() {
    return Optional.ofNullable(job.error());
  }

  @Override
  public String toString() {
    return "QueuedJob[id=" + id() + ", state=" + state() + ", dueAt=" + dueAt() + "]";
  }

  /* Plain values, because Jackson 2 needs modules for Optional and java.time. */
  @JsonValue
  Map<String, Object> properties() {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("id", id());
    all.put("state", state());
    all.put("payload", payload().orElse(null));
    all.put("json", json());
    all.put("headers", headers());
    all.put("dueAt", dueAt().toString());
    all.put("attempts", attempts());
    all.put("error", job.error());
    return all;
  }

  static <J> Optional<J> decode(Codec<J> codec, byte[] payload) {
    try {
      return Optional.of(codec.decode(payload));
    } catch (RuntimeException unreadable) {
      return Optional.empty();
    }
  }
}
