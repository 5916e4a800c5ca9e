// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static io.kvorum.cli.console.Answers.BRIEF;
import static io.kvorum.cli.console.Answers.FULL;
import static io.kvorum.cli.console.Answers.WHOLE;
import static io.kvorum.cli.console.Answers.object;
import static io.kvorum.cli.console.Answers.text;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvPage;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.cli.data.AuditedWrites;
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

  /** Each takes a read of its own. */
  private static final int FAILING_PER_PAGE = 20;

  /** The most jobs that one action of the page changes. */
  private static final int MAX_CHANGED = 10_000;

  private interface Change {
    boolean apply(Jobs jobs, Transaction tx, String id);
  }

  /** A change no longer applies to its job. */
  static final class StateChangedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    StateChangedException() {
      super("Nothing was changed: the job is gone, or its state has changed.");
    }
  }

  Object queues(Query query) {
    return connection.list(
        query, true, queue -> status(queue, connection.schemas().queue(queue.name())));
  }

  Object queue(Query query) {
    Jobs jobs = open(query);
    return object()
        .with("status", status(description(query), jobs))
        .with(
            "workers",
            Answers.list(
                jobs.workers(),
                true,
                each ->
                    object()
                        .with("name", name(each.process(), each.id()))
                        .with("jobs", each.jobs())
                        .with("heartbeat", each.lastHeartbeat())
                        .with("isAlive", each.isAlive())))
        .with(
            "recurring",
            Answers.list(
                jobs.recurring(),
                true,
                each ->
                    object()
                        .with("name", each.name())
                        .with("schedule", each.schedule())
                        .with("next", each.next())
                        .with("payload", text(each.json(), BRIEF))));
  }

  Object failingIds(Query query) {
    List<String> ids = open(query).failingIds().limit(MAX_CHANGED + 1).toList();
    return object()
        .with("items", ids.stream().limit(MAX_CHANGED).map(id -> Literal.of(id, WHOLE)).toList())
        .with("isCut", ids.size() > MAX_CHANGED);
  }

  Object jobs(Query query) {
    Jobs jobs = open(query);
    if (query.required("state").equals(FAILING)) {
      return failing(jobs, Long.parseLong(requireNonNullElse(query.optional("page"), "0")));
    }
    JobState state = JobState.valueOf(query.required("state").toUpperCase(Locale.ROOT));
    return Answers.page(
        Answers.read(
            query, (token, limit) -> jobs.page(state, token, limit), job -> job.json().length()),
        job -> describe(job, BRIEF));
  }

  /* The order changes with each failure, so a page is named by its offset. */
  private Object failing(Jobs jobs, long offset) {
    List<JobEntry> found = jobs.failingAfter(offset).limit(FAILING_PER_PAGE + 1).toList();
    boolean hasMore = found.size() > FAILING_PER_PAGE;
    KvPage<JobEntry> page =
        hasMore
            ? new KvPage<>(
                found.subList(0, FAILING_PER_PAGE), String.valueOf(offset + FAILING_PER_PAGE))
            : new KvPage<>(found, null);
    return Answers.page(page, job -> describe(job, BRIEF))
        .with("isCut", !hasMore && !jobs.counts().failing().isExact());
  }

  @Nullable Object job(Query query) {
    return open(query)
        .find(Literal.read(query.required("id")))
        .map(job -> describe(job, WHOLE))
        .orElse(null);
  }

  Map<String, ConsoleServer.Call> changes() {
    return allowsChanges
        ? Map.of(
            "api/retry",
            query -> change("retry-jobs", retry(query.optional("state")), query),
            "api/discard",
            query -> change("discard-jobs", Jobs::discard, query),
            "api/cancel",
            query -> change("cancel-jobs", Jobs::cancel, query))
        : Map.of();
  }

  /** Given the state that the page has shown, it leaves a job alone that someone has handled. */
  private static Change retry(@Nullable String state) {
    boolean isDead = name(JobState.DEAD).equals(state);
    return (jobs, tx, id) ->
        ((state == null || isDead) && jobs.retry(tx, id)) || (!isDead && jobs.retryFailing(tx, id));
  }

  private long change(String action, Change change, Query query) {
    Jobs jobs = open(query);
    String id = Literal.read(query.required("id"));
    KeyRange keys = description(query).keys();
    CommandEvent event =
        CommandEvent.of(action).with("prefix", requireNonNull(keys.start())).with("jobs", id);
    return AuditedWrites.audited(
            connection.member(),
            event,
            tx -> {
              if (!change.apply(jobs, tx, id)) {
                throw new StateChangedException();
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
          case WAITING, DELAYED, BLOCKED ->
              job.attempts() > 0 ? List.of("retry", "cancel") : List.of("cancel");
          case RUNNING -> List.of();
        };
    JobFailure failure = job.failure();
    String error = job.error() == null ? null : job.error().replace("\t", "    ");
    return object()
        .with("id", Literal.of(job.id(), WHOLE))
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
        .with("orderingKey", Literal.ofValue(job.orderingKey(), length))
        .with("headers", job.headers().isEmpty() ? null : text(job.headers(), length))
        .with("actions", allowsChanges ? actions : List.of());
  }
}
