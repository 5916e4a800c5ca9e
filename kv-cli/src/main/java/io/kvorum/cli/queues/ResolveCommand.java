// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.queues;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KvException;
import io.kvorum.api.Transaction;
import io.kvorum.cli.data.AuditedRun;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.JobState;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Jobs;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Retries or discards dead letters. After an interruption, another run does the rest. */
@Command(
    mixinStandardHelpOptions = true,
    footer = {
      "",
      "Exit code: 0 done, 1 an id is not a dead letter or it failed, 2 invalid arguments."
    })
abstract class ResolveCommand implements Callable<Integer> {

  private static final int BATCH = 32;

  @Mixin QueueOptions options = new QueueOptions();

  @Parameters(
      index = "1..*",
      paramLabel = "ID",
      description = "dead letters, as kv queues jobs prints them")
  private List<String> shownIds = List.of();

  @Option(names = "--all", description = "all dead letters")
  boolean all;

  private final String action;
  private final String result;
  private long lastCommitTs;

  ResolveCommand(String action, String result) {
    this.action = action;
    this.result = result;
  }

  abstract boolean resolve(Jobs jobs, Transaction tx, String id);

  boolean isConfirmed(Jobs jobs) {
    return true;
  }

  @Override
  public Integer call() {
    if (all != shownIds.isEmpty()) {
      throw new InvalidInputException("give either the ids of dead letters or --all");
    }
    return options.run(this::run);
  }

  private int run(RunningMember cluster, Description queue, Jobs jobs) {
    List<String> named = shownIds.stream().map(QueueOptions::id).distinct().toList();
    for (String id : named) {
      if (jobs.find(id).filter(job -> job.state() == JobState.DEAD).isEmpty()) {
        throw new KvException(
            queue + " has no dead letter " + Shown.text(id) + "; nothing was changed");
      }
    }
    Iterator<String> ids = (all ? jobs.deadIds() : named.stream()).iterator();
    if (ids.hasNext() && !isConfirmed(jobs)) {
      options.terminal().print("Nothing was changed.");
      return 1;
    }
    CommandEvent event =
        CommandEvent.of(action)
            .with("prefix", requireNonNull(queue.keys().start()))
            .with("jobs", all ? "all" : String.join(",", named));
    long resolved = 0;
    try (AuditedRun audit = new AuditedRun(cluster, event, cluster.timestamp(queue.keys()))) {
      while (ids.hasNext()) {
        List<String> batch = new ArrayList<>();
        while (batch.size() < BATCH && ids.hasNext()) {
          batch.add(ids.next());
        }
        resolved += cluster.kv().transact(tx -> resolveAll(jobs, tx, batch));
      }
      audit.done(resolved, lastCommitTs);
    }
    options
        .terminal()
        .print(
            options.json
                ? new JsonObject().with("queue", queue.name()).with(result, resolved).toString()
                : result + " " + resolved + (resolved == 1 ? " dead letter" : " dead letters"));
    return resolved < named.size() ? 1 : 0;
  }

  private int resolveAll(Jobs jobs, Transaction tx, List<String> ids) {
    tx.onCommit(commit -> lastCommitTs = Math.max(lastCommitTs, commit.timestamp()));
    int resolved = 0;
    for (String id : ids) {
      resolved += resolve(jobs, tx, id) ? 1 : 0;
    }
    return resolved;
  }

  @Command(name = "retry", description = "Gives dead letters all their attempts again.")
  static final class Retry extends ResolveCommand {

    Retry() {
      super("retry-jobs", "retried");
    }

    @Override
    boolean resolve(Jobs jobs, Transaction tx, String id) {
      return jobs.retry(tx, id);
    }
  }

  @Command(
      name = "discard",
      description = "Deletes dead letters, so that the jobs that they block can run.")
  static final class Discard extends ResolveCommand {

    @Option(names = "--yes", description = "do not ask before discarding all")
    private boolean yes;

    Discard() {
      super("discard-jobs", "discarded");
    }

    @Override
    boolean resolve(Jobs jobs, Transaction tx, String id) {
      return jobs.discard(tx, id);
    }

    @Override
    boolean isConfirmed(Jobs jobs) {
      if (yes || !all) {
        return true;
      } else if (options.json) {
        throw new InvalidInputException(
            "cannot ask for confirmation in JSON mode: --all with --json needs --yes");
      }
      options
          .terminal()
          .print(
              "This deletes all dead letters of "
                  + options.name
                  + " (now "
                  + jobs.status().deadLetters()
                  + ").");
      return options.terminal().isConfirmed();
    }
  }
}
