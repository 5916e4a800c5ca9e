// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.queues;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.RecurringJob;
import io.kvorum.records.internal.tools.Jobs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** A queue or a job, as lines for people and as JSON. */
record Report(List<String> lines, JsonObject fields) {

  void print(Terminal terminal, boolean json) {
    (json ? List.of(fields.toString()) : lines)
        .forEach(line -> terminal.print(Shown.sentence(line)));
  }

  static Report ofQueue(Description queue, Jobs.Status status) {
    JsonObject fields =
        new JsonObject()
            .with("queue", queue.name())
            .with("depth", status.depth())
            .with("running", status.running())
            .with("dead_letters", status.deadLetters())
            .with("age_millis", status.age().toMillis())
            .with("unattended", status.isUnattended())
            .with("closed", queue.isClosed());
    String age = Duration.ofSeconds(status.age().toSeconds()).toString().substring("PT".length());
    String line =
        queue.name()
            + ": depth "
            + status.depth()
            + ", running "
            + status.running()
            + ", dead letters "
            + status.deadLetters()
            + ", age "
            + age.toLowerCase(Locale.ROOT)
            + (status.isUnattended() ? ", no workers" : "")
            + (queue.isClosed() ? ", closed by " + queue.closedBy() : "");
    return new Report(new ArrayList<>(List.of(line)), fields);
  }

  static Report ofWorker(Jobs.Worker worker) {
    String process = worker.process() == null ? null : worker.process().label();
    String heartbeat = Objects.toString(worker.lastHeartbeat(), null);
    JsonObject fields =
        new JsonObject()
            .with("id", worker.id())
            .with("jobs", worker.jobs())
            .with("last_heartbeat", heartbeat)
            .with("alive", worker.isAlive())
            .with("process", process);
    return new Report(
        List.of(
            "worker "
                + worker.id()
                + (process == null ? "" : " on " + process)
                + ": jobs "
                + worker.jobs()
                + (worker.isAlive() ? "" : ", silent since " + heartbeat)),
        fields);
  }

  static Report ofRecurring(RecurringJob job) {
    JsonObject fields =
        new JsonObject()
            .with("name", job.name())
            .with("schedule", job.schedule())
            .with("next", job.next())
            .with("payload", payload(job.json()));
    return new Report(
        List.of("recurring " + job.name() + ": " + job.schedule() + ", next at " + job.next()),
        fields);
  }

  static Report ofJob(JobEntry job) {
    String state = job.state().name().toLowerCase(Locale.ROOT);
    JsonObject fields =
        new JsonObject()
            .with("id", job.id())
            .with("state", state)
            .with("due_at", job.dueAt())
            .with("attempts", job.attempts())
            .with("ordering_key", job.orderingKey())
            .with("worker", job.worker())
            .with("failed_at", job.failedAt())
            .with("error", job.error())
            .with("headers", job.headers())
            .with("payload", payload(job.json()));
    List<String> lines = new ArrayList<>();
    lines.add(
        Shown.text(job.id())
            + "  "
            + state
            + (job.failedAt() == null ? ", due " + job.dueAt() : " since " + job.failedAt())
            + (job.attempts() == 0 ? "" : ", failed attempts " + job.attempts())
            + "  "
            + job.json());
    if (job.error() != null) {
      job.error().lines().forEach(line -> lines.add("    " + line));
    }
    return new Report(lines, fields);
  }

  /** Adds reports as an array of the JSON, and as indented lines. */
  void nest(String field, List<Report> parts) {
    fields.with(field, parts.stream().map(Report::fields).toList());
    parts.forEach(part -> part.lines().forEach(line -> lines.add("  " + line)));
  }

  private static Object payload(String json) {
    try {
      return Json.parse(json.getBytes(UTF_8));
    } catch (IllegalArgumentException damaged) {
      return json;
    }
  }
}
