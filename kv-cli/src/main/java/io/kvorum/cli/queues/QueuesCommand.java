// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.queues;

import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.ListingCommand;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.records.JobState;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.tools.Jobs;
import io.kvorum.records.internal.tools.Schemas;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kv queues}, with the subcommands that only read. */
@Command(
    name = "queues",
    mixinStandardHelpOptions = true,
    description = "Lists work queues with their depth and age, or works on one queue.",
    subcommands = {ResolveCommand.Retry.class, ResolveCommand.Discard.class, ReopenCommand.class},
    footer = {"", "The depth excludes dead letters. The age is that of the oldest due job."})
public final class QueuesCommand extends ListingCommand {

  private static final int PAGE = 200;

  @Override
  protected void printList(KeySpaceOptions keySpace, boolean json, Terminal terminal) {
    try (RunningMember cluster = keySpace.toRunning("kv queues")) {
      Schemas schemas = Schemas.of(cluster.kv());
      List<Description> queues = schemas.list().stream().filter(Description::isQueue).toList();
      for (Description queue : queues) {
        Report.ofQueue(queue, schemas.queue(queue.name()).status()).print(terminal, json);
      }
      if (queues.isEmpty()) {
        terminal.say("there are no queues");
      }
    }
  }

  @Command(
      name = "show",
      mixinStandardHelpOptions = true,
      description = "Shows a queue with its busy workers and recurring jobs, or one job.",
      footer = {"", "Exit code: 0 done, 1 there is no such job or it failed, 2 invalid arguments."})
  int show(
      @Mixin QueueOptions options,
      @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "a job")
          @Nullable String id) {
    return options.run((cluster, queue, jobs) -> {
      Report report;
      if (id == null) {
        report = Report.ofQueue(queue, jobs.status());
        report.nest("workers", jobs.workers().stream().map(Report::ofWorker).toList());
        report.nest("recurring", jobs.recurring().stream().map(Report::ofRecurring).toList());
      } else {
        report =
            Report.ofJob(
                jobs.find(QueueOptions.id(id))
                    .orElseThrow(
                        () -> new KvException(queue + " has no job " + Shown.sentence(id))));
      }
      report.print(options.terminal(), options.json);
      return 0;
    });
  }

  @Command(
      name = "jobs",
      mixinStandardHelpOptions = true,
      description = "Lists jobs, each with the causes of its last failure.",
      footer = {"", "The list is one snapshot of the queue."})
  int jobs(
      @Mixin QueueOptions options,
      @Option(
              names = "--state",
              paramLabel = "STATE",
              split = ",",
              description = "waiting, delayed, blocked, running or dead; default: all")
          @Nullable Set<JobState> states,
      @Option(
              names = "--failing",
              description = "only jobs that have failed and are not dead, the most failures first")
          boolean failing,
      @Option(
              names = "--limit",
              paramLabel = "N",
              description = "at most N jobs of each state; default: all")
          @Nullable Long limit) {
    if (limit != null && limit < 1) {
      throw new InvalidInputException("--limit is " + limit + "; it must be positive");
    } else if (failing && states != null) {
      throw new InvalidInputException(
          "--failing and --state are mutually exclusive; give only one");
    }
    long most = limit == null ? Long.MAX_VALUE : limit;
    return options.run((cluster, queue, jobs) -> {
      // One snapshot, or a job that changes its state would be listed twice or not at all.
      Jobs snapshot =
          Schemas.of(cluster.kv())
              .with(ReadOptions.at(cluster.timestamp(queue.keys())))
              .queue(queue.name());
      long printed = 0;
      if (failing) {
        printed = print(options, snapshot.failing().iterator(), "failing", most);
      } else {
        for (JobState state : states == null ? List.of(JobState.values()) : states) {
          String kind = state.name().toLowerCase(Locale.ROOT);
          printed += print(options, inState(snapshot, state), kind, most);
        }
      }
      if (printed == 0) {
        options.terminal().say(queue + " has no such jobs");
      }
      return 0;
    });
  }

  private static Iterator<JobEntry> inState(Jobs jobs, JobState state) {
    return Stream.iterate(
            jobs.page(state, null, PAGE),
            Objects::nonNull,
            page -> page.next() == null ? null : jobs.page(state, page.next(), PAGE))
        .flatMap(page -> page.items().stream())
        .iterator();
  }

  private static long print(
      QueueOptions options, Iterator<JobEntry> jobs, String kind, long limit) {
    Terminal terminal = options.terminal();
    long printed = 0;
    for (; printed < limit && terminal.isTaken() && jobs.hasNext(); printed++) {
      Report.ofJob(jobs.next()).print(terminal, options.json);
    }
    if (printed == limit && jobs.hasNext()) {
      terminal.say("there are more " + kind + " jobs; raise --limit");
    }
    return printed;
  }
}
