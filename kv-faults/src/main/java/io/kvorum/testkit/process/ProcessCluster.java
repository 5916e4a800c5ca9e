// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.raft.ReplicaHash;
import io.kvorum.testkit.history.BasicKv;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A group of replicas, each in a JVM of its own, that can be killed, paused and restarted. They are
 * named n1, n2, and so on; POSIX only.
 *
 * <pre>{@code
 * String leader = cluster.awaitLeader(); // of ProcessCluster.start(folder, 3)
 * cluster.kill(leader);
 * String next = cluster.awaitLeaderAmong(cluster.others(leader));
 * BasicKv kv = cluster.kv(next, Duration.ofSeconds(20)); // until cluster.restart(leader)
 * }</pre>
 *
 * <p>Every wait for a state of the group ends after five minutes with an IllegalStateException that
 * names the missing condition; a replica that does not start or respond causes a {@link
 * ReplicaProcessException}. Closing kills the processes: no child outlives the parent. Thread-safe,
 * but only one thread at a time may inject faults.
 */
public final class ProcessCluster implements AutoCloseable {

  /* On a busy machine a process may take half a minute to start, and a hash takes as long. */
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private static final Duration QUESTION = Duration.ofSeconds(20);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final String PROGRAM = ReplicaProgram.class.getName();

  private final Path folder;
  private final Hosts hosts;
  private final String mainClass;
  private volatile List<String> settings;
  private final ConcurrentMap<String, ReplicaProcess> processes = new ConcurrentHashMap<>();

  /* The members, each with the members that its settings name; none for a member that joined. */
  private final ConcurrentNavigableMap<String, Set<String>> members = new ConcurrentSkipListMap<>();

  private ProcessCluster(Path folder, Hosts hosts, String mainClass, List<String> settings) {
    this.folder = folder;
    this.hosts = hosts;
    this.mainClass = mainClass;
    this.settings = settings;
  }

  /**
   * Starts replicas with default settings; returns when all run, possibly before a leader is
   * elected.
   */
  public static ProcessCluster start(Path folder, int replicas) {
    return start(folder, Hosts.loopback(replicas), replicas, PROGRAM, List.of());
  }

  /** As {@link #start(Path, int)}, with another election timeout. */
  public static ProcessCluster start(Path folder, int replicas, Duration min, Duration max) {
    return start(folder, Hosts.loopback(replicas), min, max);
  }

  /**
   * Starts a replica on each of the given hosts.
   *
   * @param hosts released by {@link #close}
   */
  public static ProcessCluster start(Path folder, Hosts hosts, Duration min, Duration max) {
    String election = "election=" + min.toMillis() + "-" + max.toMillis();
    return start(folder, hosts, hosts.addresses().size(), PROGRAM, List.of(election));
  }

  /**
   * Starts replicas on the first hosts; {@link #join} adds the other hosts.
   *
   * @param mainClass {@link ReplicaProgram}, or a program that runs one
   * @param settings as that program takes them
   */
  public static ProcessCluster start(
      Path folder, Hosts hosts, int replicas, String mainClass, List<String> settings) {
    ProcessCluster cluster = new ProcessCluster(folder, hosts, mainClass, settings);
    try {
      Files.createDirectories(folder);
      cluster.startGroup(hosts.addresses().keySet().stream().limit(replicas).toList());
      return cluster;
    } catch (IOException e) {
      cluster.close();
      throw new UncheckedIOException(e);
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /** Returns the names of all members, running or not. */
  public List<String> ids() {
    return List.copyOf(members.keySet());
  }

  /** Returns the names of all members except the given one. */
  public List<String> others(String id) {
    return ids().stream().filter(other -> !other.equals(id)).toList();
  }

  /** Returns the process of a replica; its latest process if it was restarted. */
  public ReplicaProcess process(String id) {
    ReplicaProcess process = processes.get(id);
    if (process == null) {
      throw new IllegalStateException("replica " + id + " was never started");
    }
    return process;
  }

  /** Returns the store as a replica offers it. */
  public BasicKv kv(String id, Duration timeout) {
    return new ProcessKv(process(id), timeout);
  }

  /**
   * Returns the next events of a watch at a replica: up to {@code limit} events, or as many as
   * arrive within the given time. Each call is a new subscription.
   *
   * @throws io.kvorum.api.KvException as the watch, or if the replica does not answer
   */
  public List<CommitEvent> watch(
      String id, KeyRange range, long afterTs, int limit, Duration patience) {
    return new ProcessKv(process(id), patience).watch(range, afterTs, limit);
  }

  /**
   * Returns the value in a replica's own copy, read without contacting other replicas: not
   * linearizable.
   */
  public Optional<byte[]> localGet(String id, byte[] key) {
    String word = process(id).ask("LOCAL-GET " + Words.word(key), QUESTION);
    return Optional.ofNullable(Words.bytesOrNull(word));
  }

  /** Waits until a majority of all replicas names the same leader. */
  public String awaitLeader() {
    return await("a leader", () -> leaderOf(ids()));
  }

  /** Waits until all of these replicas name the same leader, which is one of them. */
  public String awaitLeaderAmong(List<String> ids) {
    return await("a leader among " + ids, () -> leaderOf(ids).filter(ids::contains));
  }

  /**
   * Waits until every replica has applied an entry; all replicas must run. A test that injects
   * faults begins with this call. Once an entry is committed, a candidate accepts no vote from a
   * replica with an empty log, because that replica may have lost entries that it had acknowledged.
   * Such a replica therefore counts as failed.
   */
  public void awaitEveryLog() {
    List<String> _ =
        await(
            "an entry in every log",
            () ->
                ids().stream()
                        .allMatch(
                            id -> status(id).filter(its -> its.applied().index() >= 0).isPresent())
                    ? Optional.of(ids())
                    : Optional.empty());
  }

  /** Empty if the replica is killed, paused or still starting. */
  private Optional<ReplicaProcess.Status> status(String id) {
    try {
      return Optional.of(process(id).status());
    } catch (ReplicaProcessException e) {
      return Optional.empty();
    }
  }

  private Optional<String> leaderOf(List<String> ids) {
    Map<String, Integer> votes = new TreeMap<>();
    for (String id : ids) {
      status(id)
          .flatMap(ReplicaProcess.Status::leader)
          .ifPresent(name -> votes.merge(name, 1, Integer::sum));
    }
    return votes.entrySet().stream()
        .filter(vote -> vote.getValue() > members.size() / 2)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Kills a replica with SIGKILL. */
  public void kill(String id) {
    process(id).kill();
  }

  /** Closes a replica cleanly, and waits until its process has ended. */
  public void stop(String id) {
    process(id).close();
  }

  /**
   * Starts a replica again on what is left of its directory, after killing it if it runs; waits
   * until it runs.
   *
   * @param more settings for this start alone
   */
  public void restart(String id, String... more) {
    process(id).kill();
    ReplicaProcess process = ReplicaProcess.start(spec(id, more));
    processes.put(id, process);
    process.awaitReady();
  }

  /** Starts replicas again, all at once, after they were killed; does not wait until they run. */
  public void startAgain(List<String> ids) {
    ids.forEach(id -> processes.put(id, ReplicaProcess.start(spec(id))));
  }

  /** Waits until a replica that was {@linkplain #startAgain started again} runs. */
  public void awaitReady(String id) {
    process(id).awaitReady();
  }

  /**
   * Starts a replica on a host that is not in use, and makes it join; waits until it runs, perhaps
   * before it is a member.
   */
  public void join(String id) {
    ReplicaProcess process = ReplicaProcess.start(spec(id));
    processes.put(id, process);
    process.awaitReady();
    members.put(id, Set.of());
  }

  /**
   * Counts a replica among the {@link #ids}, in a cluster that changes its members itself. {@link
   * #startAgain} starts it, also for the first time.
   */
  public void include(String id) {
    members.put(id, Set.of());
  }

  /** Removes a replica from the {@link #ids}. The other replicas are not notified. */
  public void exclude(String id) {
    members.remove(id);
  }

  /** Replaces the settings for all later starts. */
  public void settings(List<String> later) {
    settings = List.copyOf(later);
  }

  /**
   * Kills all replicas, and starts the founders as the members of a new group, for example one
   * founder on a directory that was restored. Waits until they run. Other replicas can {@link
   * #join} them.
   */
  public void startGroup(List<String> founders) {
    processes.values().forEach(ReplicaProcess::kill);
    founders.forEach(id -> members.put(id, Set.copyOf(founders)));
    members.keySet().retainAll(founders);
    startAgain(founders);
    founders.forEach(this::awaitReady);
  }

  /** Removes a replica through the other members, and kills its process if it still runs. */
  public void remove(String id, Duration timeout) {
    String leader = awaitLeader();
    String asked = leader.equals(id) ? others(id).get(0) : leader;
    var _ =
        process(asked)
            .ask("REMOVE " + timeout.toMillis() + " " + id, timeout.plus(Duration.ofSeconds(5)));
    members.remove(id);
    process(id).kill();
  }

  /** Returns the directory of a replica. */
  public Path directory(String id) {
    return folder.resolve(id);
  }

  /** Freezes a replica with SIGSTOP. */
  public void pause(String id) {
    process(id).pause();
  }

  /** Resumes a paused replica. */
  public void resume(String id) {
    process(id).resume();
  }

  /**
   * Waits until all replicas, which must run, hold the same bytes at the same log position.
   *
   * @throws IllegalStateException at once if they hold different bytes at the same position
   */
  public ReplicaHash awaitSameHash() {
    EqualHashes hashes = new EqualHashes(ids());
    return await("equal hashes", () -> hashes.compare(id -> process(id).hash()));
  }

  /** Kills all processes, and releases the hosts. */
  @Override
  public void close() {
    processes.values().forEach(ReplicaProcess::kill);
    hosts.close();
  }

  /* A replica that joined joins again; the others name the same members as before. */
  private ReplicaSpec spec(String id, String... more) {
    Set<String> named = members.getOrDefault(id, Set.of());
    SortedMap<String, String> addresses = hosts.addresses();
    String group =
        named.isEmpty()
            ? ReplicaProgram.JOIN
                + Stream.concat(Stream.of(id), others(id).stream())
                    .map(member -> addresses.get(member))
                    .collect(Collectors.joining(","))
            : named.stream()
                .sorted()
                .map(member -> member + "=" + addresses.get(member))
                .collect(Collectors.joining(","));
    List<String> arguments = new ArrayList<>(List.of(id, group, directory(id).toString()));
    arguments.addAll(settings);
    arguments.addAll(List.of(more));
    List<String> jvm = new ArrayList<>(hosts.jvmOptions(id));
    jvm.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    return new ReplicaSpec(id, hosts.commandPrefix(id), folder, jvm, mainClass, arguments);
  }

  private static <T> T await(String what, Supplier<Optional<T>> poll) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (System.nanoTime() - end < 0) {
      Optional<T> found = poll.get();
      if (found.isPresent()) {
        return found.get();
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IllegalStateException(
        "timed out after " + PATIENCE.toMinutes() + " minutes waiting for " + what);
  }
}
