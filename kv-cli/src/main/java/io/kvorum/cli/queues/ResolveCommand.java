// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.queues;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.Transaction;
import io.kvorum.cli.data.AuditedRun;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.JobState;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.JobEntry;
import io.kvorum.records.internal.tools.Jobs;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Retries or discards jobs. After an interruption, another run does the rest. */
@Command(
    mixinStandardHelpOptions = true,
    footer = {
      "",
      "Exit code: 0 done, 1 a named job was not changed or it failed, 2 invalid arguments."
    })
abstract class ResolveCommand implements Callable<Integer> {

  private static final int BATCH = 32;

  @Mixin QueueOptions options = new QueueOptions();

  @Parameters(
      index = "1..*",
      paramLabel = "ID",
      description = "jobs, as kv queues jobs prints them")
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

  /** A job as it was when it was chosen: dead, or else failing. */
  record Chosen(String id, boolean isDead) {}

  /** Returns false if the job is no longer so. */
  abstract boolean resolve(Jobs jobs, Transaction tx, Chosen job);

  /** Whether it applies to failing jobs, too. */
  boolean takesFailing() {
    return false;
  }

  /** Whether it was asked for all of them. */
  boolean isForFailing() {
    return false;
  }

  boolean isConfirmed(Jobs jobs) {
    return true;
  }

  @Override
  public Integer call() {
    if ((all || isForFailing()) != shownIds.isEmpty()) {
      throw new InvalidInputException(
          "give either the ids of jobs, or --all" + (takesFailing() ? " or --failing" : ""));
    }
    return options.run(this::run);
  }

  private Chosen choose(Description queue, Jobs jobs, String id) {
    String name = "job " + Shown.text(id);
    JobEntry job = jobs.find(id).orElseThrow(() -> refusal(queue + " has no " + name));
    boolean isDead = job.state() == JobState.DEAD;
    if (!isDead && !takesFailing()) {
      String state = job.state().name().toLowerCase(Locale.ROOT);
      throw refusal(
          name + " is " + state + ", not dead; kv console or WorkQueue.cancel can cancel it");
    } else if (!isDead && job.attempts() == 0) {
      throw refusal(name + " has not failed");
    }
    return new Chosen(id, isDead);
  }

  private static KvException refusal(String why) {
    return new KvException(why + "; nothing was changed");
  }

  private int run(RunningMember cluster, Description queue, Jobs jobs) {
    List<String> named = shownIds.stream().map(QueueOptions::id).distinct().toList();
    List<Chosen> first =
        isForFailing()
            ? jobs.failingIds().map(id -> new Chosen(id, false)).toList()
            : named.stream().map(id -> choose(queue, jobs, id)).toList();
    Stream<Chosen> dead = all ? jobs.deadIds().map(id -> new Chosen(id, true)) : Stream.empty();
    Iterator<Chosen> chosen = Stream.concat(first.stream(), dead).iterator();
    if (chosen.hasNext() && !isConfirmed(jobs)) {
      options.terminal().print("Nothing was changed.");
      return 1;
    }
    CommandEvent event =
        CommandEvent.of(action)
            .with("prefix", requireNonNull(queue.keys().start()))
            .with("jobs", named.isEmpty() ? (all ? "all" : "failing") : String.join(",", named));
    String noun =
        first.stream().allMatch(Chosen::isDead) && !isForFailing() ? "dead letter" : "job";
    long resolved = 0;
    long passed = 0;
    try (AuditedRun audit = new AuditedRun(cluster, event, cluster.timestamp(queue.keys()))) {
      while (chosen.hasNext()) {
        List<Chosen> batch = new ArrayList<>();
        while (batch.size() < BATCH && chosen.hasNext()) {
          batch.add(chosen.next());
        }
        int changed = cluster.kv().transact(tx -> resolveAll(jobs, tx, batch));
        resolved += changed;
        passed += batch.size() - changed;
      }
      audit.done(resolved, lastCommitTs);
    } catch (KvException e) {
      String doubt = e instanceof OutcomeUnknownException ? ", and perhaps a few more" : "";
      options.terminal().say("stopped early: " + summary(resolved, noun, passed) + doubt);
      throw e;
    }
    JsonObject json = new JsonObject().with("queue", queue.name()).with(result, resolved);
    options
        .terminal()
        .print(
            options.json
                ? json.with("passed_over", passed).toString()
                : summary(resolved, noun, passed));
    return resolved < named.size() ? 1 : 0;
  }

  private String summary(long resolved, String noun, long passed) {
    return result
        + " "
        + Shown.count(resolved, noun)
        + (passed == 0 ? "" : "; passed over " + passed + ", running or handled meanwhile");
  }

  private int resolveAll(Jobs jobs, Transaction tx, List<Chosen> batch) {
    tx.onCommit(commit -> lastCommitTs = Math.max(lastCommitTs, commit.timestamp()));
    int resolved = 0;
    for (Chosen job : batch) {
      resolved += resolve(jobs, tx, job) ? 1 : 0;
    }
    return resolved;
  }

  @Command(
      name = "retry",
      description = "Gives dead letters all their attempts again, and runs failing jobs now.")
  static final class Retry extends ResolveCommand {

    @Option(names = "--failing", description = "all jobs that have failed and are not dead")
    private boolean failing;

    Retry() {
      super("retry-jobs", "retried");
    }

    @Override
    boolean takesFailing() {
      return true;
    }

    @Override
    boolean isForFailing() {
      return failing;
    }

    @Override
    boolean resolve(Jobs jobs, Transaction tx, Chosen job) {
      return job.isDead() ? jobs.retry(tx, job.id()) : jobs.retryFailing(tx, job.id());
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
    boolean resolve(Jobs jobs, Transaction tx, Chosen job) {
      return jobs.discard(tx, job.id());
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
