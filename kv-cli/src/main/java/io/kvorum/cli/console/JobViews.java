// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static io.kvorum.cli.console.Answers.BRIEF;
import static io.kvorum.cli.console.Answers.FULL;
import static io.kvorum.cli.console.Answers.object;
import static io.kvorum.cli.console.Answers.text;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.cli.data.AuditedWrites;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.raft.internal.tools.Wording;
import io.kvorum.records.JobState;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.JobFailure;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.JobCounts;
import io.kvorum.records.internal.tools.Jobs;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Queues and jobs, and the only changes that the console can make. */
record JobViews(Connection connection, boolean allowsChanges) {

  /** Stands for a state in the page's tabs. */
  private static final String FAILING = "failing";

  /** The characters of an error in a list. */
  private static final int ERROR = 400;

  private interface Change {
    boolean apply(Jobs jobs, Transaction tx, String id);
  }

  Object queues() {
    return connection.list(true, queue -> status(queue, connection.schemas().queue(queue.name())));
  }

  Object queue(Query query) {
    Jobs jobs = open(query);
    List<?> workers =
        jobs.workers().stream()
            .limit(Answers.LIST_ITEMS)
            .map(
                each ->
                    object()
                        .with("name", name(each.process(), each.id()))
                        .with("jobs", each.jobs())
                        .with("heartbeat", each.lastHeartbeat())
                        .with("isAlive", each.isAlive()))
            .toList();
    List<?> recurring =
        jobs.recurring().stream()
            .limit(Answers.LIST_ITEMS)
            .map(
                each ->
                    object()
                        .with("name", each.name())
                        .with("schedule", each.schedule())
                        .with("next", each.next())
                        .with("payload", text(each.json(), BRIEF)))
            .toList();
    return object()
        .with("status", status(description(query), jobs))
        .with("workers", workers)
        .with("recurring", recurring);
  }

  Object jobs(Query query) {
    Jobs jobs = open(query);
    if (query.required("state").equals(FAILING)) {
      JobCounts counts = jobs.counts();
      List<JobEntry> worst = jobs.failing().limit(20).toList();
      boolean isComplete = counts.failing().isExact() && counts.failing().value() == worst.size();
      return Answers.list(worst, isComplete, job -> describe(job, BRIEF));
    }
    JobState state = JobState.valueOf(query.required("state").toUpperCase(Locale.ROOT));
    return Answers.page(
        Answers.read(
            query, (token, limit) -> jobs.page(state, token, limit), job -> job.json().length()),
        job -> describe(job, BRIEF));
  }

  @Nullable Object job(Query query) {
    return open(query).find(query.required("id")).map(job -> describe(job, FULL)).orElse(null);
  }

  Map<String, ConsoleServer.Call> changes() {
    return allowsChanges
        ? Map.of(
            "api/retry",
            query -> change("retry-jobs", Jobs::retry, query),
            "api/discard",
            query -> change("discard-jobs", Jobs::discard, query),
            "api/cancel",
            query -> change("cancel-jobs", Jobs::cancel, query))
        : Map.of();
  }

  private long change(String action, Change change, Query query) {
    Jobs jobs = open(query);
    String id = query.required("id");
    KeyRange keys = description(query).keys();
    CommandEvent event =
        CommandEvent.of(action).with("prefix", requireNonNull(keys.start())).with("jobs", id);
    return AuditedWrites.audited(
            connection.member(),
            event,
            tx -> {
              if (!change.apply(jobs, tx, id)) {
                throw new InvalidInputException(
                    "Nothing was changed: the job is gone, or its state has changed.");
              }
            })
        .orElseThrow()
        .timestamp();
  }

  private Jobs open(Query query) {
    return connection.schemas().queue(query.required("queue"));
  }

  private Description description(Query query) {
    return connection.schemas().describe(query.required("queue")).orElseThrow();
  }

  private static Object status(Description queue, Jobs jobs) {
    Jobs.Status status = jobs.status();
    JobCounts counts = jobs.counts();
    JsonObject tabs = object().with(FAILING, describe(counts.failing()));
    counts.byState().forEach((state, count) -> tabs.with(name(state), describe(count)));
    return object()
        .with("name", queue.name())
        .with("depth", status.depth())
        .with("age", Wording.duration(status.age()))
        .with("counts", tabs)
        .with("isClosed", queue.isClosed())
        .with("isUnattended", status.isUnattended())
        .with("keepsFailing", Findings.keepsFailing(counts));
  }

  private static Object describe(JobCounts.Count count) {
    return object().with("value", count.value()).with("isExact", count.isExact());
  }

  private static String name(JobState state) {
    return state.name().toLowerCase(Locale.ROOT);
  }

  /** A worker before 0.7 has only an id. */
  private static @Nullable String name(@Nullable ProcessName process, @Nullable String id) {
    return text(process == null ? id : process.label(), BRIEF);
  }

  private Object describe(JobEntry job, int length) {
    List<String> actions =
        switch (job.state()) {
          case DEAD -> List.of("retry", "discard");
          case WAITING, DELAYED, BLOCKED -> List.of("cancel");
          case RUNNING -> List.of();
        };
    JobFailure failure = job.failure();
    String error = job.error() == null ? null : job.error().replace("\t", "    ");
    return object()
        .with("id", job.id())
        .with("state", name(job.state()))
        .with("due", job.dueAt())
        .with("attempts", job.attempts())
        .with("payload", text(job.json(), length))
        .with("error", text(error, Math.max(length, ERROR)))
        .with("frame", failure == null ? null : text(failure.frame(), FULL))
        .with("failedAt", failure == null ? job.failedAt() : failure.at())
        .with("failedOn", failure == null ? null : name(failure.process(), null))
        .with("failingSince", failure == null ? null : failure.since())
        .with("worker", name(job.process(), job.worker()))
        .with("startedAt", job.startedAt())
        .with("orderingKey", text(job.orderingKey(), length))
        .with("headers", job.headers().isEmpty() ? null : text(job.headers(), length))
        .with("actions", allowsChanges ? actions : List.of());
  }
}
