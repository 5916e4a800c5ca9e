// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.internal.ProcessName;
import io.kvorum.records.JobState;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A job, as {@code QueuedJob} describes it.
 *
 * @param failedAt when the last attempt of a dead letter failed
 * @param failure when and where the job got its {@code error}; null if it has none, or has it from
 *     a release before 0.7
 * @param worker the id of the workers that have claimed a running job
 * @param process where a running job runs; null for a worker of a release before 0.7
 * @param startedAt when a running job was claimed, at most a second before its handler started;
 *     null for a worker of a release before 0.7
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
    @Nullable JobFailure failure,
    @Nullable String worker,
    @Nullable ProcessName process,
    @Nullable Instant startedAt,
    String json) {}
