// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.client.remote.CallEffect;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto.KindCase;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.TaskProto;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.node.service.Dispatcher;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Runs work that reads the data of a group on the node that leads the group, so that values cross
 * the network only on the way to their new group. One call begins a task, and further calls wait
 * for its result. A task is begun at most once: after a lost message it has failed for its caller.
 * Thread-safe.
 */
final class LeaderTasks {

  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Duration ANSWER = Duration.ofSeconds(5);

  /** How long a result waits for a caller that may be gone. */
  private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final ResultProto RUNNING = ResultProto.newBuilder().setMore(true).build();

  private final String node;
  private final PeerLinks links;
  private final Scheduler scheduler;
  private final Function<TaskProto, ResultProto.Builder> work;
  private final Map<Long, CompletableFuture<ResultProto>> begun = new ConcurrentHashMap<>();
  private final AtomicLong last; // none of an earlier start

  /**
   * @param links to the first group of each node
   * @param work carries a task out in the calling thread
   */
  LeaderTasks(
      String node,
      PeerLinks links,
      Scheduler scheduler,
      Function<TaskProto, ResultProto.Builder> work) {
    this.node = node;
    this.links = links;
    this.scheduler = scheduler;
    this.work = work;
    this.last = new AtomicLong(scheduler.random().nextLong(1L << 62));
  }

  /** Adds its handlers to the dispatcher of the first group. */
  void register(Dispatcher dispatcher) {
    dispatcher.onCall(
        KindCase.TASK, call -> CompletableFuture.completedFuture(begin(call.getTask())));
    dispatcher.onCall(KindCase.TASK_RESULT, call -> result(call.getTaskResult()));
  }

  /** Waits for a task of a group. */
  ResultProto run(Shard group, TaskProto.Builder described) {
    TaskProto task = described.setGroup(group.name()).build();
    String leader = group.requireLeader();
    if (leader.equals(node)) {
      return work.apply(task).build();
    }
    long handle = ask(leader, CallProto.newBuilder().setTask(task)).getHandle();
    ResultProto result = RUNNING;
    while (result.getMore()) {
      result = ask(leader, CallProto.newBuilder().setTaskResult(handle));
    }
    return result;
  }

  private ResultProto ask(String leader, CallProto.Builder call) {
    return Waiting.until(
        scheduler.deadline(ANSWER),
        CallEffect.READS.call(links, leader, call.build()),
        UnavailableException::new);
  }

  private ResultProto begin(TaskProto task) {
    long handle = last.incrementAndGet();
    CompletableFuture<ResultProto> result =
        CompletableFuture.supplyAsync(
            () -> work.apply(task).build(),
            job -> scheduler.start("kvorum-" + node + "-mover", job));
    begun.put(handle, result);
    CompletableFuture<ResultProto> _ =
        result.whenComplete((done, error) -> scheduler.later(KEPT_NANOS, () -> forget(handle)));
    return ResultProto.newBuilder().setHandle(handle).build();
  }

  private CompletableFuture<ResultProto> result(long handle) {
    CompletableFuture<ResultProto> task = begun.get(handle);
    if (task == null) {
      throw new UnavailableException("the node restarted during an operation on a key range", null);
    }
    CompletableFuture<ResultProto> answer = task.copy();
    scheduler.later(POLL_NANOS, () -> answer.complete(RUNNING));
    return answer.whenComplete((response, error) -> {
      if (response == null || !response.getMore()) {
        forget(handle);
      }
    });
  }

  private void forget(long handle) {
    var _ = begun.remove(handle);
  }
}
