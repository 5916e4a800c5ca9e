// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.records.JobState;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A job, as {@code QueuedJob} describes it.
 *
 * @param failedAt when the last attempt of a dead letter failed
 * @param worker the process that has claimed a running job
 */
public record JobEntry(
    String id,
    JobState state,
    Instant dueAt,
    int attempts,
    @Nullable String orderingKey,
    Map<String, String> headers,
    @Nullable String error,
    @Nullable Instant failedAt,
    @Nullable String worker,
    String json) {}
