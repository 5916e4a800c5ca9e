// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.JobFailure;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The problems of tables and queues, for {@code kv status}, Actuator and the metrics. Each call
 * reads the store, and fails as a read does. Thread-safe.
 */
public final class Findings {

  /** Why there may be more problems after a {@link #search} that is not complete. */
  public static final String UNSEARCHED = "the store has too many prefixes to search for more";

  /** Bounds the cost in a store with very many keys that share no prefix. */
  private static final int MAX_SCANS = 300;

  private static final Duration OVERDUE = Duration.ofMinutes(15);

  /** Fewer failures in a row are ordinary: with the default backoff they take 15 s. */
  private static final int FAILED_ATTEMPTS = 5;

  /** The kinds of problems, the most urgent first. */
  public enum Kind {
    CLOSED,
    NO_WORKERS,
    FAILING_JOBS,
    OVERDUE_JOBS,
    DEAD_LETTERS,
    STALLED_INDEX
  }

  /**
   * One problem.
   *
   * @param name of the table or queue
   * @param text the problem and the next step; not escaped for a terminal
   */
  public record Finding(Kind kind, String name, String text) {}

  private final Schemas schemas;

  public Findings(Schemas schemas) {
    this.schemas = schemas;
  }

  /** The problems of the tables and queues that {@link #search} finds. */
  public List<Finding> find() {
    return find(search().found(), Instant.now());
  }

  /** The problems of these tables and queues, the most urgent first. */
  public List<Finding> find(List<Description> all, Instant now) {
    List<Finding> found = new ArrayList<>();
    for (Description each : all) {
      if (each.isClosed()) {
        found.add(
            finding(
                Kind.CLOSED, each, "is closed by %2$s. %3$s.", each.closedBy(), each.waysToOpen()));
      } else if (each.isQueue()) {
        addQueue(each, found);
      } else {
        for (String index : schemas.stoppedBuilds(each, now)) {
          found.add(
              finding(
                  Kind.STALLED_INDEX,
                  each,
                  "has the index \"%2$s\", whose build has stopped. Start a version of the service that declares it, or complete it %3$s.",
                  index,
                  CommandText.about("tables repair", each.name())));
        }
      }
    }
    found.sort(Comparator.comparing(Finding::kind));
    return found;
  }

  /** Whether a job that is not dead has failed so often that the queue has a problem. */
  public static boolean keepsFailing(JobCounts counts) {
    return counts.found().stream().anyMatch(job -> job.ticket().failures() >= FAILED_ATTEMPTS);
  }

  /** Searches for tables and queues with a bounded effort. */
  public Schemas.Search search() {
    return search(KeyRange.all(), any -> true, Integer.MAX_VALUE);
  }

  /** Likewise for the first few that are wanted. */
  public Schemas.Search search(KeyRange keys, Predicate<Description> wanted, int limit) {
    return schemas.search(keys, wanted, limit, MAX_SCANS);
  }

  private void addQueue(Description queue, List<Finding> found) {
    Jobs jobs = schemas.queue(queue.name());
    Jobs.Status status = jobs.status();
    if (status.isUnattended()) {
      found.add(
          finding(
              Kind.NO_WORKERS,
              queue,
              "has jobs that are due, but no workers. Start the service that runs them, or read its log."));
    } else if (status.age().compareTo(OVERDUE) >= 0 && status.depth() > status.running()) {
      found.add(
          finding(
              Kind.OVERDUE_JOBS,
              queue,
              "has a job that was due %2$d minutes ago, and a depth of %3$d. Look for failing or blocked jobs %4$s, or add workers.",
              status.age().toMinutes(),
              status.depth(),
              CommandText.about("queues jobs", queue.name(), "--limit", "20")));
    }
    if (status.depth() > 0) {
      jobs.failing()
          .findFirst()
          .filter(worst -> worst.attempts() >= FAILED_ATTEMPTS)
          .ifPresent(worst -> found.add(failing(queue, worst)));
    }
    if (status.deadLetters() > 0) {
      found.add(
          finding(
              Kind.DEAD_LETTERS,
              queue,
              "has %2$s. See the causes %3$s. Then retry the jobs %4$s, or delete them %5$s.",
              status.deadLetters() == 1 ? "a dead letter" : status.deadLetters() + " dead letters",
              CommandText.about("queues jobs", queue.name(), "--state", "dead"),
              CommandText.about("queues retry", queue.name(), "--all"),
              CommandText.about("queues discard", queue.name(), "--all")));
    }
  }

  private static Finding failing(Description queue, JobEntry worst) {
    JobFailure failure = worst.failure();
    return finding(
        Kind.FAILING_JOBS,
        queue,
        "has jobs that keep failing. One has failed %2$d times%3$s. See their errors %4$s. Once the cause is fixed, run them %5$s.",
        worst.attempts(),
        failure == null ? "" : " since " + failure.since().truncatedTo(ChronoUnit.SECONDS),
        CommandText.about("queues jobs", queue.name(), "--failing"),
        CommandText.about("queues retry", queue.name(), "--failing"));
  }

  /* The pattern's first argument is the subject's name. */
  private static Finding finding(Kind kind, Description subject, String pattern, Object... more) {
    Object[] arguments = Stream.concat(Stream.of(subject.name()), Stream.of(more)).toArray();
    return new Finding(
        kind,
        subject.name(),
        "The " + subject + " " + String.format(Locale.ROOT, pattern, arguments));
  }
}
