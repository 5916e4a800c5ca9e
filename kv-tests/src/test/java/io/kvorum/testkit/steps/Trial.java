// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.ratis.RatisGroup;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.powerloss.LiveRecord;
import io.kvorum.testkit.powerloss.Survivors;
import io.kvorum.testkit.steps.Case.Fault;
import io.kvorum.testkit.tls.TestAuthority;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Runs one {@link Case} on real nodes, in a process whose files are recorded, and judges it. */
final class Trial implements AutoCloseable {

  static final Duration ELECTION_MIN = Duration.ofMillis(300);
  private static final Duration ELECTION_MAX = Duration.ofMillis(500);
  private static final Duration PATIENCE = Duration.ofSeconds(45);
  private static final Duration CALL = Duration.ofSeconds(2);
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int TICKS_TO_WRITE = 20;
  private static final int TICKS_TO_READ = 8;
  private static final Executor ASIDE = task -> new Thread(task).start();

  private final Case plan;
  private final Procedure procedure;
  private final LiveRecord record;
  private final Path folder; // outside of the record
  private final List<Integer> ports = FreePorts.choose(5);
  private final List<String> broken = new CopyOnWriteArrayList<>();
  private final @Nullable TlsOptions tls;
  private final Onlooker onlooker;
  private final Saboteur saboteur;
  private final Map<String, LiveRecord.Folder> disks = new ConcurrentHashMap<>();
  private final Map<String, Path> directories = new ConcurrentHashMap<>();
  private final Map<String, CompletableFuture<KvNode>> nodes = new ConcurrentHashMap<>();
  private final List<CompletableFuture<?>> closing = new CopyOnWriteArrayList<>();

  // The load: one write at a time, each of a new key, and lease reads of the newest one.
  private final AtomicInteger keys = new AtomicInteger();
  private final List<Integer> acknowledged = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isWriting = new AtomicBoolean();
  private volatile boolean hasEnded;
  private boolean isLoaded;
  private long ticks;
  private @Nullable String writtenAt;

  Trial(Case plan, LiveRecord record, Path folder) throws IOException {
    this.plan = plan;
    this.procedure = plan.procedure();
    this.record = record;
    this.folder = Files.createDirectory(folder);
    this.tls = plan.hasTls() ? TestAuthority.forLoopback(folder.resolve("tls")) : null;
    this.onlooker = new Onlooker(procedure::alwaysVotes, broken::add);
    this.saboteur = new Saboteur(plan, record, onlooker, id -> disk(id).now(), this::readByLease);
    for (String id : procedure.replicas()) {
      disks.put(id, record.create(folder.getFileName() + "-" + id, saboteur.listenerOf(id)));
      directories.put(id, disk(id).path().resolve("data"));
    }
  }

  /**
   * Runs the procedure with its fault.
   *
   * @return the steps that were seen, up to the fault
   * @throws AssertionError if a promise was broken
   */
  List<String> run() throws IOException {
    procedure.founders().forEach(this::start);
    await("a group", leader -> procedure.founders().stream().allMatch(this::isReady));
    await("the newest feature level", leader -> leader.featureLevel() >= 3);
    procedure.prepare(this);
    write(1);
    long applied = awaitEqualLogs();
    stopDeadVoter();

    saboteur.arm(applied + 1);
    procedure.begin(this);
    isLoaded = true;
    until("the procedure", () -> hasStruck() || holds(leader -> procedure.isDone(this, leader)));
    pause(hasStruck() ? Duration.ZERO : ELECTION_MIN); // the last steps at the followers
    List<String> steps = saboteur.disarm();

    if (hasStruck()) {
      suffer();
    }
    saboteur.heal();
    awaitWrite("a write after the fault");
    await("the end of the procedure", leader -> procedure.isDone(this, leader));
    isLoaded = false;
    procedure.finish(this);
    letEachLead();
    judgeReplicas();
    return steps;
  }

  /* The time in which the fault lasts. */
  private void suffer() throws IOException {
    String victim = plan.victim();
    boolean crashes = plan.fault() == Fault.RESTART || plan.fault() == Fault.POWER;
    CompletableFuture<?> closed = crashes ? close(victim) : CompletableFuture.completedFuture(null);
    if (crashes
        && plan.hasDeadVoter()
        && victim.equals("n1")
        && procedure.alwaysVotes(procedure.deadVoter)) {
      // The majority is then one with a voter that has missed the whole procedure.
      until(
          "the end of the dead voter", () -> closing.stream().allMatch(CompletableFuture::isDone));
      start(procedure.deadVoter);
    }
    Set<String> unharmed = new HashSet<>(nodes.keySet());
    if (saboteur.harmed().stream()
        .allMatch(harmed ->
            procedure.isMajority(
                unharmed.stream()
                    .filter(id -> !harmed.contains(id))
                    .collect(Collectors.toSet())))) {
      awaitWrite("a write of the running majority");
    }
    if (!crashes) {
      pause(ELECTION_MAX.multipliedBy(2).minus(saboteur.sinceStrike()));
      return;
    }
    until("the end of " + victim, closed::isDone);
    Path left = folder.resolve(victim);
    disk(victim)
        .crashAt(
            saboteur.crashMoment(), plan.fault() == Fault.POWER ? Survivors.NONE : Survivors.ALL)
        .materialize(left);
    onlooker.survives(victim, left);
    directories.put(victim, left.resolve("data"));
    start(victim);
  }

  /* A follower's log is read only when it leads. */
  private void letEachLead() {
    for (String id : new TreeSet<>(procedure.votersAfter())) {
      if (runs(id)) {
        lead(id);
        write(1);
      }
    }
  }

  private void judgeReplicas() {
    List<Integer> expected = List.copyOf(acknowledged);
    for (String id : procedure.votersAfter()) {
      if (runs(id)) {
        until("a read at " + id, () -> holds(leader -> hasAll(id, expected)));
      }
    }
  }

  private boolean hasAll(String id, List<Integer> expected) {
    KvNode node = started(id);
    if (node == null) {
      return false;
    }
    Set<String> found =
        node.kv().withTimeout(CALL).scan(KeyRange.prefix(bytes("k")), 10_000).stream()
            .map(entry -> new String(entry.key(), UTF_8))
            .collect(Collectors.toSet());
    expected.stream()
        .filter(key -> !found.contains("k" + key))
        .forEach(key -> broken.add(id + " lacks the acknowledged write " + key));
    return true;
  }

  // ---- for the procedures --------------------------------------------------------------------

  boolean hasStruck() {
    return saboteur.hasStruck();
  }

  /** A leader can lose its office again before the trial looks. */
  boolean hasLed(String id) {
    return onlooker.hasLed(id);
  }

  /** Null lets every replica stand. */
  void onlyCandidate(@Nullable String id) {
    saboteur.onlyCandidate(id);
  }

  /** Makes a replica the leader. */
  void lead(String id) {
    await(
        "the leadership of " + id,
        leader -> {
          if (!leader.id().equals(id)) {
            leader.transferLeadership(id, CALL);
          }
          return isReady(id) && raft(id).isReadyLeader();
        });
  }

  /**
   * Has the first of these replicas lead and append entries that only they get, and stops them.
   * Then n1 leads.
   */
  void stopWithUncommittedTail(int entries, String... minority) {
    onlyCandidate(null);
    RatisGroup leader = raft(minority[0]);
    AtomicLong end = new AtomicLong();
    BooleanSupplier isHeld =
        () -> Stream.of(minority).allMatch(id -> raft(id).fsyncedIndex() >= end.get());
    until(
        "an uncommitted tail",
        () -> { // on a busy machine the leader may step down too early
          saboteur.partition(Set.of());
          lead(minority[0]);
          saboteur.partition(Set.of(minority));
          end.set(leader.lastIndex() + entries);
          for (int i = 0; i < entries; i++) {
            var _ = leader.propose(new EmptyCommand());
          }
          until("the tail", () -> isHeld.getAsBoolean() || !leader.isElected());
          return isHeld.getAsBoolean();
        });
    Stream.of(minority).forEach(this::stop);
    saboteur.partition(Set.of());
    lead("n1");
  }

  private record EmptyCommand() implements ProposalGate {
    @Override
    public ByteString getContent() {
      return Commands.of(new Request.Clock(0));
    }

    @Override
    public void pass() {}
  }

  /** Has each running replica take a checkpoint, and purge the entries of earlier terms. */
  void purgeLogs() {
    awaitEqualLogs();
    for (KvNode node : running().toList()) {
      repeat(
          "a purge", leader -> raft(node.id()).log().purge(node.checkpoint(CALL).index()).join());
    }
  }

  private long awaitEqualLogs() {
    long applied = node("n1").appliedPosition().index();
    until("equal logs", () -> running().allMatch(one -> one.appliedPosition().index() >= applied));
    return applied;
  }

  private RatisGroup raft(String id) {
    return (RatisGroup) SimulatedStart.raft(node(id));
  }

  void stallRaftOf(String id) {
    saboteur.stallRaftOf(id);
  }

  String address(String id) {
    return "127.0.0.1:" + ports.get(id.charAt(1) - '1');
  }

  boolean runs(String id) {
    return nodes.containsKey(id);
  }

  boolean isReady(String id) {
    KvNode node = started(id);
    return node != null && node.ready().isYes();
  }

  KvNode node(String id) {
    return Objects.requireNonNull(started(id), id + " does not run");
  }

  /** Begins to start a replica. */
  void start(String id) {
    KvNode.Builder node =
        KvNode.builder()
            .dataDir(Objects.requireNonNull(directories.get(id)))
            .peer(id, address(id))
            .cluster(folder.getFileName().toString()) // Ratis names its JMX beans by it
            .electionTimeout(ELECTION_MIN, ELECTION_MAX)
            .requestTimeout(CALL)
            .diskReserve(0)
            .fsmSyncMode(SyncMode.NOWAL);
    if (tls != null) {
      node.tls(tls);
    }
    if (!procedure.founders().contains(id)) {
      node.seeds(address("n1") + "," + address("n2"));
    } else {
      node.group(
          procedure.founders().stream()
              .map(one -> one + "=" + address(one))
              .collect(Collectors.joining(",")));
    }
    saboteur.comesUp(id, procedure.settings(id, node));
    nodes.put(id, CompletableFuture.supplyAsync(node::start, ASIDE));
  }

  /** Takes a replica away without a word to the others. */
  void stop(String id) {
    if (runs(id)) {
      saboteur.goesDown(id);
      CompletableFuture<?> closed = close(id);
      if (!plan.hasDeadVoter() || !id.equals(procedure.deadVoter)) { // that one can take its time
        until("the end of " + id, closed::isDone);
      }
    }
  }

  /** Does nothing in the variant without a dead voter. */
  void stopDeadVoter() {
    if (plan.hasDeadVoter()) {
      stop(procedure.deadVoter);
    }
  }

  void restart(String id) {
    stop(id);
    start(id);
    until("the restart of " + id, () -> isReady(id));
  }

  /** Purges the leader's log when it next reads the entries that this follower lacks. */
  void purgeUnderReader(String follower, long index) {
    new PurgeUnderReader(node("n1"), follower)
        .begin(index, () -> onlooker.isKnownToLag(follower), () -> !hasEnded);
  }

  /** An operator's call. It is repeated until it succeeds, or the fault strikes. */
  void aside(Runnable call) {
    var _ =
        CompletableFuture.runAsync(call, ASIDE)
            .exceptionally(error -> {
              LockSupport.parkNanos(ELECTION_MIN.toNanos());
              if (!hasStruck() && !hasEnded) {
                aside(call);
              }
              return null;
            });
  }

  void write(int count) {
    for (int i = 0; i < count; i++) {
      int key = keys.incrementAndGet();
      repeat("a write", leader -> leader.kv().put(bytes("k" + key), new byte[1]));
      acknowledged.add(key);
    }
  }

  /** Makes a call at the leader until it succeeds. */
  void repeat(String what, Consumer<KvNode> call) {
    await(
        what,
        leader -> {
          call.accept(leader);
          return true;
        });
  }

  /** Waits until something holds of the leader. */
  void await(String what, Predicate<KvNode> condition) {
    until(what, () -> holds(condition));
  }

  // ---- time ----------------------------------------------------------------------------------

  /* A call may wait for a message that is held, so it runs beside the ticks. */
  private boolean holds(Predicate<KvNode> condition) {
    KvNode leader = leader();
    if (leader == null || !leader.isLeader()) {
      return false;
    }
    boolean struck = hasStruck();
    CompletableFuture<Boolean> answer =
        CompletableFuture.supplyAsync(() -> condition.test(leader), Saboteur.POOL);
    while (!answer.isDone() && struck == hasStruck()) {
      tick();
    }
    boolean holds =
        answer.isDone()
            && answer
                .exceptionally(error -> {
                  if (!(error.getCause() instanceof KvException) && struck == hasStruck()) {
                    broken.add("a call has failed: " + error.getCause());
                  }
                  return false;
                })
                .join();
    for (int i = 0; i < TICKS_TO_READ && !holds && struck == hasStruck(); i++) {
      tick();
    }
    return holds;
  }

  private void awaitWrite(String what) {
    int before = keys.get();
    until(what, () -> acknowledged.get(acknowledged.size() - 1) > before);
  }

  private void pause(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    until("a pause", () -> System.nanoTime() - end >= 0);
  }

  private void until(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (broken.isEmpty() && !condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        broken.add("waited " + PATIENCE.toSeconds() + " s for " + what + ": " + states());
      }
      tick();
    }
    if (!broken.isEmpty()) {
      throw new AssertionError(String.join("; ", broken));
    }
  }

  private void tick() {
    LockSupport.parkNanos(TICK_NANOS);
    saboteur.look();
    nodes.forEach(this::watch);
    ticks++;
    KvNode leader = leader();
    if (isLoaded && leader != null) {
      if (!leader.id().equals(writtenAt)) { // the old leader may never answer
        writtenAt = leader.id();
        isWriting.set(true);
        writeAt(leader);
      } else if (ticks % TICKS_TO_WRITE == 0 && !isWriting.getAndSet(true)) {
        writeAt(leader);
      }
    }
    if (isLoaded && ticks % TICKS_TO_READ == 0) {
      readByLease();
    }
  }

  /* A start may find nobody to join while a fault lasts; a service would be started again. */
  private void watch(String id, CompletableFuture<KvNode> node) {
    if (!saboteur.isUp(id) || !node.isDone()) {
      return;
    }
    Throwable failure =
        node.handle((started, e) -> e == null ? started.failure().orElse(null) : e.getCause())
            .join();
    if (failure instanceof UnavailableException) {
      start(id);
    } else if (failure != null && !isRemoval(id, failure)) {
      broken.add(id + " has stopped: " + failure);
    }
  }

  private boolean isRemoval(String id, Throwable failure) {
    return procedure == Procedure.REPLACEMENT
        && id.equals("n3")
        && String.valueOf(failure.getMessage()).contains("was removed");
  }

  // ---- the load ------------------------------------------------------------------------------

  private void writeAt(KvNode node) {
    int key = keys.incrementAndGet();
    var _ =
        call(() -> node.kv().putAsync(bytes("k" + key), new byte[1]))
            .whenComplete((commit, error) -> {
              if (error == null && isHeard(node)) {
                acknowledged.add(key);
                readByLease();
              }
              isWriting.set(false);
            });
  }

  private void readByLease() {
    int key = acknowledged.get(acknowledged.size() - 1);
    running()
        .filter(KvNode::isLeader)
        .forEach(node -> {
          var _ =
              call(() -> node.kv().getAsync(bytes("k" + key), ReadOptions.lease()))
                  .thenAccept(value -> {
                    if (value == null && isHeard(node)) {
                      broken.add("a lease read at " + node.id() + " misses write " + key);
                    }
                  });
        });
  }

  private static <T extends @Nullable Object> CompletableFuture<T> call(
      Supplier<CompletableFuture<T>> call) {
    try {
      return call.get();
    } catch (KvException closing) {
      return CompletableFuture.failedFuture(closing);
    }
  }

  /* A node goes on in this process for a moment after its crash. What it says then is void. */
  private boolean isHeard(KvNode node) {
    record.catchUp();
    return saboteur.isUp(node.id()) && node.equals(started(node.id()));
  }

  // ---- the nodes -----------------------------------------------------------------------------

  private LiveRecord.Folder disk(String id) {
    return Objects.requireNonNull(disks.get(id));
  }

  private @Nullable KvNode started(String id) {
    CompletableFuture<KvNode> node = nodes.get(id);
    return node == null || node.isCompletedExceptionally() ? null : node.getNow(null);
  }

  private Stream<KvNode> running() {
    return nodes.keySet().stream()
        .filter(saboteur::isUp)
        .map(this::started)
        .filter(Objects::nonNull);
  }

  private @Nullable KvNode leader() {
    String id = onlooker.leader();
    return id == null || !saboteur.isUp(id) ? null : started(id);
  }

  private Map<String, String> states() {
    Map<String, String> states = new TreeMap<>();
    running().forEach(node -> states.put(node.id(), node.leader() + ", " + node.ready().reason()));
    return states;
  }

  private CompletableFuture<?> close(String id) {
    CompletableFuture<?> closed =
        Objects.requireNonNull(nodes.remove(id))
            .thenAcceptAsync(KvNode::close, ASIDE)
            .exceptionally(failedToStart -> null);
    closing.add(closed);
    return closed;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  @Override
  public void close() {
    hasEnded = true;
    saboteur.end();
    for (String id : List.copyOf(nodes.keySet())) {
      var _ = close(id);
    }
    closing.forEach(CompletableFuture::join);
    disks.values().forEach(LiveRecord.Folder::close);
    try {
      for (LiveRecord.Folder disk : disks.values()) {
        DurableFiles.deleteTree(disk.path());
      }
      DurableFiles.deleteTree(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
