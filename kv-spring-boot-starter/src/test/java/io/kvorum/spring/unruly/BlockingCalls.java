// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static io.kvorum.spring.unruly.Stage.FIXED_KEYS;
import static io.kvorum.spring.unruly.Stage.FIXED_RANGE;
import static io.kvorum.spring.unruly.Stage.PATIENCE;
import static io.kvorum.spring.unruly.Stage.bytes;
import static io.kvorum.spring.unruly.Stage.fixed;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.LargeValue;
import io.kvorum.api.MapChange;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.MvccStore;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.spring.KvorumLockProvider;
import io.kvorum.spring.KvorumLockRegistry;
import io.kvorum.spring.KvorumSessionRepository;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.GeneratedValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.springframework.session.Session;

/** The table of all kinds of blocking call, each with the check of its result. */
final class BlockingCalls {

  record Row(int id, String name, int visits) {}

  record Job(int number) {}

  /** These take seconds, one after the other, so a round plays each only once. */
  static final Set<String> SLOW = Set.of("backup of all groups", "move");

  private static final int ROWS = 200;
  private static final int JOBS = 20;

  private final Stage stage;
  private final Object oneAtATime = new Object();
  private final Map<ReplicatedKv, Sequence> sequences = new ConcurrentHashMap<>();
  private final Set<Long> numbers = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isInRegistryLock = new AtomicBoolean();
  private final AtomicReference<HeldLock> lastHolder = new AtomicReference<>();

  BlockingCalls(Stage stage) {
    this.stage = stage;
  }

  Map<String, Play.Call> byName() {
    Map<String, Play.Call> calls = new LinkedHashMap<>();
    calls.put("reads", BlockingCalls::reads);
    calls.put("futures", BlockingCalls::futures);
    calls.put("streams", BlockingCalls::streams);
    calls.put("iterator", BlockingCalls::iterator);
    calls.put("cursor", BlockingCalls::cursor);
    calls.put("put", BlockingCalls::put);
    calls.put("counter", BlockingCalls::counter);
    calls.put("clear", BlockingCalls::clear);
    calls.put("sequence", this::sequence);
    calls.put("hot key", BlockingCalls::hotKey);
    calls.put("join in a body", BlockingCalls::joinInBody);
    calls.put("two groups", BlockingCalls::twoGroups);
    calls.put("upload", BlockingCalls::upload);
    calls.put("download", BlockingCalls::download);
    calls.put("index build", BlockingCalls::indexBuild);
    calls.put("insert", BlockingCalls::insert);
    calls.put("backfill", BlockingCalls::backfill);
    calls.put("removal", BlockingCalls::removal);
    calls.put("enqueue", BlockingCalls::enqueue);
    calls.put("workers", BlockingCalls::workers);
    calls.put("lock", this::lock);
    calls.put("announcement", BlockingCalls::announcement);
    calls.put("feed", BlockingCalls::feed);
    calls.put("mirror", BlockingCalls::mirror);
    calls.put("backup", BlockingCalls::backup);
    calls.put("verify and restore", BlockingCalls::verifyAndRestore);
    calls.put("backup of all groups", this::groupsBackup);
    calls.put("move", this::move);
    calls.put("registry", this::registry);
    calls.put("shared registry", this::sharedRegistry);
    calls.put("shedlock", BlockingCalls::shedLock);
    calls.put("session", BlockingCalls::session);
    calls.put("start and close", BlockingCalls::startAndClose);
    calls.put("start and close a client", this::startAndCloseClient);
    calls.put("closing node", BlockingCalls::closingNode);
    calls.put("closing client", this::closingClient);
    calls.put("lone store", BlockingCalls::loneStore);
    return calls;
  }

  // ---- reads -----------------------------------------------------------------------------------

  private static void reads(Play play) throws Exception {
    KvMap<String, String> map = fixed(play.kv);
    play.disturbed(() -> {
      assertThat(map.get("0007")).isEqualTo(Stage.valueOf("0007"));
      assertThat(map.getAll(List.of("0001", "2999"))).hasSize(2);
      assertThat(map.keys().from("1490").page(null, 20).items())
          .isEqualTo(FIXED_KEYS.subList(1490, 1510));
      assertThat(map.size()).isEqualTo(FIXED_KEYS.size());
    });
  }

  private static void futures(Play play) throws Exception {
    KvMap<String, String> map = fixed(play.kv);
    play.disturbed(() -> {
      assertThat(map.getAsync("0007").join()).isEqualTo(Stage.valueOf("0007"));
      assertThat(map.getAsync("2007").thenApply(value -> value + "!").join())
          .isEqualTo(Stage.valueOf("2007") + "!");
      assertThat(map.getAsync("2008").get(1, TimeUnit.HOURS)).isEqualTo(Stage.valueOf("2008"));
    });
  }

  private static void streams(Play play) throws Exception {
    KvMap<String, String> map = fixed(play.kv);
    play.disturbed(() -> {
      assertThat(map.keys().stream().parallel().toList()).isEqualTo(FIXED_KEYS);
      assertThat(map.asMap().keySet().parallelStream().toList()).isEqualTo(FIXED_KEYS);
    });
  }

  /* A caller that goes on after an interrupt gets all the rest. */
  private static void iterator(Play play) throws Exception {
    Iterator<String> keys = fixed(play.kv).keys().stream().iterator();
    List<String> found = new ArrayList<>();
    Play.Action readRest =
        () -> {
          while (keys.hasNext()) {
            found.add(keys.next());
          }
        };
    play.disturbed(readRest);
    readRest.run();
    assertThat(found).isEqualTo(FIXED_KEYS);
  }

  private static void cursor(Play play) throws Exception {
    boolean reverse = play.random.nextBoolean();
    play.disturbed(() ->
        walk(
            play.closable(play.kv.openCursor(FIXED_RANGE, reverse, ReadOptions.linearizable())),
            reverse));
  }

  private static void walk(MvccCursor cursor, boolean reverse) {
    List<String> found = new ArrayList<>();
    while (cursor.next()) {
      String key = new String(cursor.key(), UTF_8).substring("fixed/".length());
      assertThat(cursor.value()).isEqualTo(bytes(Stage.valueOf(key)));
      found.add(key);
    }
    if (reverse) {
      Collections.reverse(found);
    }
    assertThat(found.size()).as("keys before the end").isEqualTo(FIXED_KEYS.size());
    assertThat(found).isEqualTo(FIXED_KEYS);
  }

  // ---- writes and transactions -----------------------------------------------------------------

  private static void put(Play play) throws Exception {
    play.commits(
        () -> play.kv.put(play.key(), play.key()),
        isDone -> assertThat(play.kv.exists(play.key())).isEqualTo(isDone));
  }

  private static void counter(Play play) throws Exception {
    Counter counter = play.kv.counter(play.name);
    play.commits(counter::increment, isDone -> assertThat(counter.get()).isEqualTo(isDone ? 1 : 0));
  }

  private static void clear(Play play) throws Exception {
    KvMap<String, String> map = mapOf(play);
    map.putAll(Map.of("a", "1", "b", "2"));
    play.commits(map::clear, isDone -> assertThat(map.size()).isEqualTo(isDone ? 0 : 2));
  }

  private void sequence(Play play) throws Exception {
    Sequence shared = sequences.computeIfAbsent(play.kv, kv -> kv.sequence("numbers", 3));
    play.disturbed(() -> {
      for (int i = 0; i < 5; i++) {
        assertThat(numbers.add(shared.next())).as("a new number").isTrue();
      }
    });
  }

  /* All plays contend for one key. Each also writes a key of its own, which tells its outcome. */
  private static void hotKey(Play play) throws Exception {
    KvMap<String, Long> hot = play.kv.map("b-hot/", Codec.utf8(), Codec.int64());
    play.commits(
        () ->
            play.kv.transact(tx -> {
              hot.in(tx).put("sum", hot.in(tx).getOrDefault("sum", 0L) + 1);
              hot.in(tx).put(play.name, 1L);
              return null;
            }),
        isDone -> assertThat(hot.containsKey(play.name)).isEqualTo(isDone));
    List<Long> values = List.copyOf(hot.asMap().values());
    assertThat(values.isEmpty() || values.contains(values.size() - 1L))
        .as("no lost update")
        .isTrue();
  }

  private static void joinInBody(Play play) throws Exception {
    play.commits(
        () ->
            play.kv.transact(tx -> {
              String read = requireNonNull(fixed(play.kv).getAsync("0007").join());
              tx.put(play.key(), bytes(read));
              return null;
            }),
        isDone -> assertThat(play.kv.exists(play.key())).isEqualTo(isDone));
  }

  private static void twoGroups(Play play) throws Exception {
    List<byte[]> keys =
        List.of(bytes(Stage.IN_FIRST_GROUP + play.name), bytes(Stage.IN_SECOND_GROUP + play.name));
    play.commits(
        () ->
            play.kv.transact(tx -> {
              keys.stream().filter(key -> tx.get(key) == null).forEach(key -> tx.put(key, key));
              return null;
            }),
        isDone -> assertThat(play.kv.getAll(keys)).hasSize(isDone ? 2 : 0));
    play.kv.write(keys.stream().map(Mutation::delete).toList()); // no lock is left
  }

  // ---- large values ----------------------------------------------------------------------------

  private static void upload(Play play) throws Exception {
    GeneratedValue value =
        new GeneratedValue(play.random.nextLong(), play.random.nextBoolean() ? 2 << 20 : 5 << 20);
    AtomicReference<Boolean> isStored = new AtomicReference<>();
    play.commits(() -> play.kv.putStream(play.key(), value.stream()), isStored::set);
    try (LargeValue found = play.kv.openStream(play.key())) {
      assertThat(found != null).isEqualTo(isStored.get());
      if (found != null) {
        value.check(found);
      }
    }
    play.kv.delete(play.key());
  }

  private static void download(Play play) throws Exception {
    String key = play.random.nextBoolean() ? "chunks" : "blobs";
    play.afterInterrupt(IOException.class);
    play.afterClose(IOException.class);
    play.disturbed(() ->
        requireNonNull(Stage.LARGE.get(key))
            .check(play.closable(requireNonNull(play.kv.openStream(bytes(key))))));
  }

  // ---- tables and queues -----------------------------------------------------------------------

  private static Table.Builder<Integer, Row> rows(Play play) {
    return Table.builder(play.name, Row.class, "id", Integer.class);
  }

  private static Table<Integer, Row> filled(Table<Integer, Row> table) {
    table.putAll(IntStream.range(0, ROWS).mapToObj(id -> new Row(id, "row " + id, 0)).toList());
    return table;
  }

  private static void indexBuild(Play play) throws Exception {
    filled(rows(play).open(play.kv));
    Table.Builder<Integer, Row> indexed = rows(play).uniqueIndex("name", "name");
    play.disturbed(() -> indexed.open(play.kv));
    assertThat(indexed.open(play.kv).entriesBy("name").count()).isEqualTo(ROWS);
  }

  private static void insert(Play play) throws Exception {
    Table<Integer, Row> table = rows(play).uniqueIndex("name", "name").open(play.kv);
    play.commits(
        () -> table.insert(new Row(1, "ann", 0)),
        isDone -> assertThat(table.getBy("name", "ann") != null).isEqualTo(isDone));
  }

  private static void backfill(Play play) throws Exception {
    Table<Integer, Row> table = filled(rows(play).open(play.kv));
    Play.Action visit =
        () ->
            table.backfill(
                "visit", (tx, row) -> table.in(tx).put(new Row(row.id, row.name, row.visits + 1)));
    play.disturbed(visit);
    visit.run();
    assertThat(table.entries().stream().map(row -> row.getValue().visits))
        .hasSize(ROWS)
        .containsOnly(1);
  }

  private static void removal(Play play) throws Exception {
    Table<Integer, Row> table = filled(rows(play).index("name", "name").open(play.kv));
    if (play.disturbed(() -> table.entries().removeAll()) != null) {
      table.entries().removeAll();
    }
    assertThat(table.entries().count() + table.entriesBy("name").count()).isZero();
  }

  private static void enqueue(Play play) throws Exception {
    WorkQueue<Job> queue = WorkQueue.builder(play.name, Job.class).open(play.kv);
    play.commits(
        () -> queue.enqueue(new Job(1)),
        isDone -> assertThat(queue.statistics().depth()).isEqualTo(isDone ? 1 : 0));
  }

  private static void workers(Play play) throws Exception {
    WorkQueue<Job> queue = WorkQueue.builder(play.name, Job.class).open(play.kv);
    play.kv.transact(
        tx -> IntStream.range(0, JOBS).mapToObj(i -> queue.in(tx).enqueue(new Job(i))).toList());
    Set<Integer> done = ConcurrentHashMap.newKeySet();
    CountDownLatch all = new CountDownLatch(JOBS);
    WorkQueue.Handler<Job> handler =
        job -> {
          if (done.add(job.payload().number)) {
            all.countDown();
          }
        };
    play.disturbed(() -> {
      try (Workers workers = play.closable(queue.work(2, handler))) {
        var _ = all.await(50, TimeUnit.MILLISECONDS);
      }
    });
    play.own(queue.work(2, handler));
    assertThat(all.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).as("all jobs have run").isTrue();
  }

  // ---- locks, feeds and mirrors ----------------------------------------------------------------

  /* The lease outlasts the play, so a lock that a failed call keeps would block all other plays. */
  private void lock(Play play) throws Exception {
    Lease lease = play.closable(Lease.open(play.kv, Lease.LONGEST));
    play.afterClose(UnavailableException.class);
    play.disturbed(() -> {
      try (HeldLock shared = lease.lock("shared", PATIENCE);
          HeldLock own = lease.lock(play.name, PATIENCE)) {
        assertThat(own.token()).isPositive();
        HeldLock before = lastHolder.getAndSet(shared);
        assertThat(before != null && before.isHeld() && shared.isHeld())
            .as("two holders")
            .isFalse();
      }
    });
    Lease rival = play.own(Lease.open(play.kv, Lease.LONGEST));
    rival.lock(play.name, PATIENCE).close();
    rival.lock("shared", PATIENCE).close();
  }

  private static void announcement(Play play) throws Exception {
    KvMap<String, String> map = mapOf(play);
    Lease lease = play.closable(Lease.open(play.kv, Lease.LONGEST));
    play.afterClose(UnavailableException.class);
    play.disturbed(() -> {
      lease.register(map, "here", "first").update("second");
      lease.close();
    });
    lease.close();
    assertThat(map.get("here")).isNull();
  }

  private static void feed(Play play) throws Exception {
    AtomicReference<List<String>> loaded = new AtomicReference<>(FIXED_KEYS);
    CountDownLatch isLoaded = new CountDownLatch(1);
    FeedHandler<String, String> handler =
        new FeedHandler<>() {
          @Override
          public long position() {
            return 0;
          }

          @Override
          public void reload(Stream<MapChange<String, String>> entries, long position) {
            loaded.set(entries.parallel().map(MapChange::key).toList());
            isLoaded.countDown();
          }

          @Override
          public void apply(List<MapChange<String, String>> changes, long position) {}
        };
    play.disturbed(() -> {
      try (BackgroundTask feed = fixed(play.kv).feed(handler)) {
        play.closable(isLoaded::countDown);
        assertThat(isLoaded.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
      }
    });
    assertThat(loaded.get()).isEqualTo(FIXED_KEYS);
  }

  private static void mirror(Play play) throws Exception {
    KvMap<String, String> map = mapOf(play);
    map.put("a", "1");
    play.afterClose(UnavailableException.class);
    play.disturbed(() -> {
      KvMirror<String, String> mirror = play.closable(map.mirror(10, PATIENCE));
      mirror.await(map.put("b", "2").timestamp(), PATIENCE);
      assertThat(mirror.stream().parallel().map(Map.Entry::getValue)).containsExactly("1", "2");
    });
  }

  private static KvMap<String, String> mapOf(Play play) {
    return play.kv.map(play.name + "/", Codec.utf8(), Codec.utf8());
  }

  // ---- the Spring adapters ---------------------------------------------------------------------

  private void registry(Play play) throws Exception {
    KvorumLockRegistry registry = play.closable(new KvorumLockRegistry(play.kv, PATIENCE));
    Lock lock = registry.obtain("shared");
    play.afterClose(UnavailableException.class);
    boolean isTimed = play.random.nextBoolean();
    play.disturbed(() -> {
      if (isTimed) {
        assertThat(lock.tryLock(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
      } else {
        lock.lock();
      }
      lock.unlock();
    });
    Lock rivals = play.own(new KvorumLockRegistry(play.kv, PATIENCE)).obtain("shared");
    assertThat(rivals.tryLock(PATIENCE.toSeconds() / 2, TimeUnit.SECONDS)).isTrue();
    rivals.unlock();
  }

  /* Threads of one process queue in memory, and a lock is reentrant for its thread. */
  private void sharedRegistry(Play play) throws Exception {
    Lock lock = stage.registry.obtain("of this process");
    play.disturbed(() -> {
      lock.lock();
      try {
        assertThat(isInRegistryLock.getAndSet(true)).as("two holders").isFalse();
        play.kv.counter(play.name).increment();
      } finally {
        isInRegistryLock.set(false);
        lock.unlock();
      }
    });
  }

  private static void shedLock(Play play) throws Exception {
    KvorumLockProvider provider = play.closable(new KvorumLockProvider(play.kv, PATIENCE));
    LockConfiguration job =
        new LockConfiguration(Instant.now(), play.name, PATIENCE, Duration.ZERO);
    play.afterClose(UnavailableException.class);
    play.disturbed(() -> {
      try {
        provider.lock(job).orElseThrow().unlock();
      } catch (LockException e) {
        throw e.getCause() instanceof KvException cause ? cause : e;
      }
    });
    KvorumLockProvider rival = play.own(new KvorumLockProvider(play.kv, PATIENCE));
    await("the lock is free")
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .atMost(PATIENCE.dividedBy(4))
        .until(() -> rival.lock(job), lock -> lock.isPresent())
        .ifPresent(SimpleLock::unlock);
  }

  private static void session(Play play) throws Exception {
    KvorumSessionRepository sessions = play.closable(new KvorumSessionRepository(play.kv));
    Session session = sessions.createSession();
    session.setAttribute("name", play.name);
    KvorumSessionRepository other = play.own(new KvorumSessionRepository(play.kv));
    play.commits(
        () -> sessions.save(session),
        isDone -> assertThat(other.findById(session.getId()) != null).isEqualTo(isDone));
    other.deleteById(session.getId());
  }

  // ---- backups, starts and closes --------------------------------------------------------------

  private static KvNode loneNode(Play play) {
    return KvNode.builder()
        .cluster(play.name)
        .dataDir(play.folder.resolve("data"))
        .requestTimeout(PATIENCE)
        .start();
  }

  private static void fill(ReplicatedKv kv) {
    kv.write(fixedEntries());
  }

  private static List<Mutation> fixedEntries() {
    return FIXED_KEYS.stream()
        .map(key -> Mutation.put(bytes("fixed/" + key), bytes(Stage.valueOf(key))))
        .toList();
  }

  private static void backup(Play play) throws Exception {
    KvNode node = play.closable(loneNode(play));
    fill(node.kv());
    Path backups = play.folder.resolve("backups");
    play.afterClose(CancelledException.class);
    play.afterClose(UnavailableException.class);
    boolean isWhole = play.disturbed(() -> node.backup(backups)) == null;
    if (!isWhole) {
      node.close();
      play.own(loneNode(play)).backup(backups);
    }
    assertThat(BackupFolder.verify(backups).isSound()).isTrue();
  }

  private static void verifyAndRestore(Play play) throws Exception {
    Path backups = play.folder.resolve("backups");
    try (KvNode node = loneNode(play)) {
      fill(node.kv());
      node.backup(backups);
    }
    KvNode.Builder copy =
        KvNode.builder().cluster(play.name + "-copy").dataDir(play.folder.resolve("copy"));
    AtomicBoolean isRestored = new AtomicBoolean();
    play.disturbed(() -> {
      assertThat(BackupFolder.verify(backups).problems()).isEmpty();
      copy.restore(backups);
      isRestored.set(true);
    });
    if (!isRestored.get()) {
      copy.restore(backups);
    }
    assertThat(fixed(play.own(copy.start()).kv()).size()).isEqualTo(FIXED_KEYS.size());
  }

  /* A backup of all groups waits for a move, and a node makes one move at a time. */
  private void groupsBackup(Play play) throws Exception {
    synchronized (oneAtATime) {
      Play.Action backup = () -> play.node.backup(play.folder);
      if (play.disturbed(backup) != null) {
        backup.run(); // the folder is free
      }
      assertThat(BackupFolder.verify(play.folder).problems()).isEmpty();
    }
  }

  private void move(Play play) throws Exception {
    KvMap<String, String> map = mapOf(play);
    map.putAll(Map.of("a", "1", "b", "2"));
    KeyRange range = KeyRange.prefix(bytes(map.prefix()));
    boolean isInFirst = play.name.startsWith(Stage.IN_FIRST_GROUP);
    synchronized (oneAtATime) {
      Play.Action move =
          () ->
              play.node
                  .groups()
                  .move(range, isInFirst ? Stage.SECOND_GROUP : KvGroups.FIRST, PATIENCE);
      play.disturbed(move);
      move.run();
    }
    assertThat(map.asMap()).isEqualTo(Map.of("a", "1", "b", "2"));
  }

  private static void startAndClose(Play play) throws Exception {
    AtomicBoolean isWritten = new AtomicBoolean();
    play.disturbed(() -> {
      try (KvNode node = loneNode(play)) {
        node.kv().put(play.key(), play.key());
        isWritten.set(true);
      }
    });
    assertThat(play.own(loneNode(play)).kv().exists(play.key()) || !isWritten.get()).isTrue();
  }

  private void startAndCloseClient(Play play) throws Exception {
    play.commits(
        () -> {
          try (KvorumClient client = stage.newClient()) {
            client.kv().put(play.key(), play.key());
          }
        },
        isDone -> assertThat(play.kv.exists(play.key())).isEqualTo(isDone));
  }

  private static void closingNode(Play play) throws Exception {
    KvNode node = play.closable(loneNode(play));
    fill(node.kv());
    node.kv().putStream(bytes("blobs"), new GeneratedValue(3, 5 << 20).stream());
    useWhileClosing(play, node.kv(), new GeneratedValue(3, 5 << 20));
    assertThat(node.failure()).isEmpty();
  }

  private void closingClient(Play play) throws Exception {
    KvorumClient client = play.closable(stage.newClient());
    useWhileClosing(play, client.kv(), requireNonNull(Stage.LARGE.get("blobs")));
  }

  private static void useWhileClosing(Play play, ReplicatedKv kv, GeneratedValue large)
      throws Exception {
    Stream.of(UnavailableException.class, OutcomeUnknownException.class, IOException.class)
        .forEach(play::afterClose);
    play.afterInterrupt(IOException.class);
    play.disturbed(() -> {
      walk(play.own(kv.openCursor(FIXED_RANGE)), false);
      kv.counter(play.name).increment();
      large.check(play.own(requireNonNull(kv.openStream(bytes("blobs")))));
      assertThat(fixed(kv).keys().stream().toList()).isEqualTo(FIXED_KEYS);
      kv.transact(tx -> fixed(kv).in(tx).get("0001"));
    });
  }

  private static void loneStore(Play play) throws Exception {
    MvccStore store = play.closable(RocksMvccStore.open(play.folder, StoreOptions.defaults()));
    store.applyMutations(fixedEntries(), List.of(), 0, 1);
    play.disturbed(() -> {
      walk(play.closable(store.openCursor(FIXED_RANGE, MvccStore.LATEST, false)), false);
      ByteArrayOutputStream copy = new ByteArrayOutputStream();
      MvccSnapshot snapshot = play.closable(store.snapshot());
      snapshot.writeTo(copy);
      store.put(play.key(), play.key());
      store.compact(store.lastCommitTs(), Cancellation.NEVER);
      store.restore(new ByteArrayInputStream(copy.toByteArray()));
    });
    store.close();
    MvccStore reopened = play.own(RocksMvccStore.open(play.folder, StoreOptions.defaults()));
    assertThat(reopened.scan(FIXED_RANGE, 10_000)).hasSameSizeAs(FIXED_KEYS);
  }
}
