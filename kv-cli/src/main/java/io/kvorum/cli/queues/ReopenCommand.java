// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.queues;

import static java.util.Objects.requireNonNull;

import io.kvorum.cli.data.AuditedRun;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Jobs;
import io.kvorum.records.internal.tools.Schemas;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code kv queues reopen}. */
@Command(
    name = "reopen",
    mixinStandardHelpOptions = true,
    description =
        "Opens a queue that an interrupted kv undo or kv import has left closed, with the jobs that it has now.",
    footer = {
      "",
      "Use it if that command cannot be repeated. It also repairs an open queue whose keys contradict each other, as after the restore of one of its groups. Stop producers and workers of 0.6 or earlier first. In an ordered queue, jobs may change places, and those that have lost their ordering key become dead letters.",
      "Exit code: 0 done, 1 it failed and can be repeated, 2 the queue is open and sound, or invalid arguments."
    })
final class ReopenCommand implements Callable<Integer> {

  @Mixin private QueueOptions options = new QueueOptions();

  @Override
  public Integer call() {
    return options.run(this::run);
  }

  private int run(RunningMember cluster, Description queue, Jobs jobs) {
    if (!queue.isClosed() && !jobs.isDamaged()) {
      throw new InvalidInputException(queue + " is already open; nothing was changed");
    }
    CommandEvent event =
        CommandEvent.of("reopen-queue").with("prefix", requireNonNull(queue.keys().start()));
    Jobs.Repair repair;
    try (AuditedRun audit = new AuditedRun(cluster, event, cluster.timestamp(queue.keys()))) {
      repair = jobs.reopen();
      audit.done(repair.corrections(), cluster.timestamp(queue.keys()));
    }
    Description opened = Schemas.of(cluster.kv()).describe(queue.name()).orElse(queue);
    Report report = Report.ofQueue(opened, jobs.status());
    report.fields().with("lost_jobs", repair.lostJobs());
    report.fields().with("lost_recurring", repair.lostRecurring());
    report
        .lines()
        .add("reopened; jobs removed because their payload is missing: " + repair.lostJobs());
    for (String name : repair.lostRecurring()) {
      report.lines().add("removed the incomplete recurring job " + name + "; declare it again");
    }
    report.print(options.terminal(), options.json);
    return 0;
  }
}
