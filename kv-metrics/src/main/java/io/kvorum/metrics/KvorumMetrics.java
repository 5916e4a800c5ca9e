// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.observe.TimeObserver;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;

/**
 * The metrics of one replica.
 *
 * <pre>{@code
 * new KvorumMetrics(node).bindTo(registry);
 * }</pre>
 *
 * <p>All of them have the tags {@code replica}, its id, and {@code group}, the name of its cluster.
 *
 * <table>
 * <caption>Meters</caption>
 * <tr><th>name</th><th>type</th><th>meaning</th></tr>
 * <tr><td>kvorum.writes</td><td>timer</td><td>calls that write, by {@code kind} and
 *     {@code outcome}</td></tr>
 * <tr><td>kvorum.reads</td><td>timer</td><td>calls that read, by {@code kind} and
 *     {@code outcome}</td></tr>
 * <tr><td>kvorum.write.stages</td><td>timer</td><td>time that the leader's entries spend in each
 *     {@code stage}: waiting, log, majority, apply</td></tr>
 * <tr><td>kvorum.log.fsync</td><td>timer</td><td>fsyncs of the Raft log</td></tr>
 * <tr><td>kvorum.writes.in.flight</td><td>gauge</td><td>writes that have not completed</td></tr>
 * <tr><td>kvorum.writes.in.flight.limit</td><td>gauge</td><td>the limit of writes in
 *     flight</td></tr>
 * <tr><td>kvorum.live, kvorum.ready</td><td>gauge</td><td>1 or 0, as
 *     {@link KvNode#live} and {@link KvNode#ready}</td></tr>
 * <tr><td>kvorum.leader</td><td>gauge</td><td>1 on the replica that leads</td></tr>
 * <tr><td>kvorum.leader.changes</td><td>counter</td><td>how often this replica has found a
 *     leader</td></tr>
 * <tr><td>kvorum.elections</td><td>counter</td><td>elections in the group, failed ones
 *     included</td></tr>
 * <tr><td>kvorum.entries.behind</td><td>gauge</td><td>committed entries that a {@code member}
 *     lacks, as far as this replica knows</td></tr>
 * <tr><td>kvorum.transactions.conflicts</td><td>counter</td><td>transaction runs that ended in a conflict</td></tr>
 * <tr><td>kvorum.transactions.retries</td><td>counter</td><td>runs that followed a
 *     conflict</td></tr>
 * <tr><td>kvorum.leases.lost</td><td>counter</td><td>by {@code reason}, as
 *     {@link KvNode#lostLeases}</td></tr>
 * <tr><td>kvorum.reads.confirmed</td><td>counter</td><td>reads of the newest state by {@code way}: {@code
 *     local} without a message, {@code asked} with one, and {@code linearizable} for those that
 *     may never be local</td></tr>
 * <tr><td>kvorum.writes.delayed.seconds</td><td>counter</td><td>for how long this leader has held
 *     back commits for holders of read leases</td></tr>
 * <tr><td>kvorum.locks.waiting</td><td>gauge</td><td>as {@link KvNode#lockWaiters}</td></tr>
 * <tr><td>kvorum.watches</td><td>gauge</td><td>open watches</td></tr>
 * <tr><td>kvorum.watches.delay</td><td>gauge</td><td>age of the oldest commit that the slowest
 *     watch has not delivered</td></tr>
 * <tr><td>kvorum.snapshot.age</td><td>gauge</td><td>for how long the oldest snapshot of the group
 *     has been open; {@code kv status} names its holder</td></tr>
 * <tr><td>kvorum.memory.used, kvorum.memory.max</td><td>gauge</td><td>by {@code area} of the memory
 *     budget: store and local are native memory of the two stores, writes is the memory of the
 *     writes in flight</td></tr>
 * <tr><td>kvorum.disk.used</td><td>gauge</td><td>by {@code kind}: log, checkpoints, store</td></tr>
 * <tr><td>kvorum.disk.free, kvorum.disk.reserve</td><td>gauge</td><td>free space, and the free
 *     space below which writes are refused</td></tr>
 * <tr><td>kvorum.cache.misses</td><td>counter</td><td>lookups and seeks that have missed the block
 *     cache, estimated from a sample; the later steps of a scan are not counted</td></tr>
 * <tr><td>kvorum.apply.read.wait.seconds</td><td>counter</td><td>for how long applying the log has
 *     waited for such lookups on a slow disk</td></tr>
 * <tr><td>kvorum.backup.age</td><td>gauge</td><td>as {@link KvNode#backupAge}; NaN on a replica
 *     that takes no backups</td></tr>
 * <tr><td>kvorum.backup.keeper, kvorum.backup.failing</td><td>gauge</td><td>1 or 0, from {@link
 *     KvNode#backupStatus}; NaN without continuous backups</td></tr>
 * <tr><td>kvorum.backup.full.age, kvorum.backup.full.interval</td><td>gauge</td><td>likewise: the
 *     age of the newest full backup, NaN except on the keeper, and the set interval</td></tr>
 * <tr><td>kvorum.cluster.nodes.silent, kvorum.cluster.nodes.needed,
 *     kvorum.cluster.groups.lacking</td>
 *       <td>gauge</td><td>nodes that do not respond, nodes that cannot be stopped now, groups that
 *       lack replicas; NaN except on the node that runs the placement loop</td></tr>
 * <tr><td>kvorum.cluster.nodes.drained, kvorum.placement.copies, kvorum.placement.paused</td>
 *     <td>gauge</td><td>nodes that get no replicas, copies under way, 1 while the loop is paused;
 *     NaN on the same nodes</td></tr>
 * <tr><td>kvorum.placement.steps</td><td>counter</td><td>by {@code kind}, as {@link
 *     io.kvorum.raft.KvCluster#steps}</td></tr>
 * <tr><td>kvorum.certificate.remaining</td><td>gauge</td><td>time until the certificate expires;
 *     missing without TLS</td></tr>
 * </table>
 *
 * <p>An additional group has the same meters. A call of {@code groups().sharded()} may span groups,
 * so its time, its conflicts and its lost leases are counted in the meters of the node. Its log
 * entries are counted in the meters of the groups that hold them. All groups of a node report the
 * same memory area {@code store}, which they share.
 *
 * <p>The timers publish a histogram of sixteen buckets; a MeterFilter of yours can change that.
 * Once the replica is closed, the gauges are NaN. {@link #close} removes the meters. When a replica
 * or a group was started again, bind new metrics for it: the new meters replace the old meters.
 *
 * <p>Thread-safe.
 */
public final class KvorumMetrics implements MeterBinder, AutoCloseable {

  /** Registers the meters, and returns an action that removes them. */
  private final Function<MeterRegistry, Runnable> binding;

  /** Guarded by itself. */
  private final Deque<Runnable> bound = new ArrayDeque<>();

  /** The metrics of this replica, in the first group of the node. */
  public KvorumMetrics(KvNode node) {
    this.binding = registry -> bind(Measured.of(node), registry);
  }

  /**
   * The metrics of an additional group of a node. Its tag {@code group} is {@code CLUSTER/NAME}.
   */
  public KvorumMetrics(KvGroup group) {
    this.binding = registry -> bind(Measured.of(group), registry);
  }

  /**
   * The metrics of a client, for all its stores: the timers of calls, {@code kvorum.ready}, {@code
   * kvorum.locks.waiting}, and the counters of transactions and leases. Their tag {@code replica}
   * is {@code client}.
   */
  public KvorumMetrics(KvorumClient client) {
    this.binding = registry -> bind(client, registry);
  }

  /** Registers all meters. May be called for several registries. */
  @Override
  public void bindTo(MeterRegistry registry) {
    JarVersions.check();
    StackReserve.check();
    Runnable removal = binding.apply(registry);
    synchronized (bound) {
      bound.push(removal);
    }
  }

  private static Runnable bind(Measured replica, MeterRegistry registry) {
    Readings readings = new Readings(replica);
    Meters meters = new Meters(registry, readings.tags());
    new NodeGauges(readings).bindTo(meters);
    List<TimeObserver> timers = List.of(new CallTimers(meters), new LogTimers(meters));
    timers.forEach(replica.add());
    return () -> {
      timers.forEach(replica.remove());
      meters.remove();
    };
  }

  private static Runnable bind(KvorumClient client, MeterRegistry registry) {
    Meters meters = new Meters(registry, Tags.of("replica", "client", "group", client.cluster()));
    NodeGauges.bindTo(meters, client);
    CallTimers timers = new CallTimers(meters);
    client.addTimeObserver(timers);
    return () -> {
      client.removeTimeObserver(timers);
      meters.remove();
    };
  }

  /** Removes all meters from their registries. The replica stays as it is. */
  @Override
  public void close() {
    StackReserve.checkStep();
    synchronized (bound) {
      while (!bound.isEmpty()) {
        bound.element().run();
        bound.pop(); // only now, so that a close that has failed can be repeated
      }
    }
  }
}
