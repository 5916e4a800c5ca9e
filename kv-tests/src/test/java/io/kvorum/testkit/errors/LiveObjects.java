// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.errors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.ForwardingKv;
import io.kvorum.api.ForwardingTransaction;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.Routes;
import io.kvorum.api.Sequence;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.Transaction;
import io.kvorum.api.TransactionMap;
import io.kvorum.api.Update;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.lock.Announcement;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvCluster;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.records.Job;
import io.kvorum.records.Migration;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.store.memory.InMemoryMvccStore;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node and a client, an object of each stateful public type on them, and arguments for any call.
 */
final class LiveObjects implements AutoCloseable {

  /** The starter's AdapterErrorsTest covers the other modules. */
  static final List<Class<?>> TYPES =
      PublicApi.typesIn(
          "(api|api/lock|records|raft|raft/backup|raft/observe|store/memory)/[^/]*"
              + "|store/rocks/RocksMvccStore[.]class");

  static final Duration PATIENCE = Duration.ofSeconds(60);
  static final byte[] KEY = {'k'};
  static final Row ROW = new Row("k", "k");

  record Row(String id, String city) {}

  /** Runs code with a fresh or a shared object, on a thread that may use it. */
  record Subject(String name, Class<?> type, Consumer<Consumer<Object>> scope) {}

  final KvNode node;
  final KvorumClient client;
  final KvMap<String, String> map;
  final Table<String, Row> table;
  final WorkQueue<Row> queue;
  final List<Subject> subjects = new ArrayList<>();

  private final Map<String, CheckpointableStore> stores = new ConcurrentHashMap<>();
  private final Path dir;
  private final LocalCluster cluster;
  private final AtomicInteger numbers = new AtomicInteger();
  private final Deque<AutoCloseable> opened = new ConcurrentLinkedDeque<>();

  LiveObjects(Path dir) {
    this.dir = dir;
    cluster = LocalCluster.start(dir.resolve("cluster"), 1, StableLeader::patient);
    node = cluster.awaitLeader();
    client = connect();
    ReplicatedKv kv = node.kv();
    map = kv.map("m/", Codec.utf8(), Codec.utf8());
    table = tableBuilder().open(kv);
    queue = WorkQueue.builder("q", Row.class).open(kv);
    change();
    addCallsOf("node", kv);
    addCallsOf("client", client.kv());
    addWrappers(kv);
    addTypedObjects(kv);
    addStore(
        "RocksDB",
        RocksMvccStore.class,
        () -> RocksMvccStore.open(newPath(), StoreOptions.defaults()));
    addStore(
        "memory", InMemoryMvccStore.class, () -> InMemoryMvccStore.create(StoreOptions.defaults()));
    addAdministration();
  }

  private void addCallsOf(String at, ReplicatedKv kv) {
    add(at, ReplicatedKv.class, () -> kv);
    subjects.add(new Subject(at, Transaction.class, code -> inTransaction(kv, code::accept)));
    add(at, MvccCursor.class, () -> kv.openCursor(KeyRange.all(), ReadOptions.linearizable()));
    add(at, KvSnapshot.class, kv::snapshot);
    add(at, Flow.Publisher.class, () -> kv.watch(KeyRange.all(), kv.readTimestamp()));
    add(
        at,
        Flow.Subscription.class,
        () -> {
          CompletableFuture<Flow.Subscription> given = new CompletableFuture<>();
          kv.watch(KeyRange.all(), 0).subscribe(new Ignoring(given::complete));
          opened.push(given.join()::cancel);
          return given.join();
        });
    add(
        at,
        LargeValue.class,
        () -> {
          kv.putStream(new byte[] {'l'}, new ByteArrayInputStream(new byte[1 << 20]));
          return Objects.requireNonNull(kv.openStream(new byte[] {'l'}));
        });
  }

  private void addWrappers(ReplicatedKv kv) {
    add("", ForwardingKv.class, () -> new Wrapper(kv));
    subjects.add(
        new Subject(
            "",
            ForwardingTransaction.class,
            code -> inTransaction(kv, tx -> code.accept(new ForwardingTransaction(tx) {}))));
  }

  private void addTypedObjects(ReplicatedKv kv) {
    add("", Codec.class, Codec::utf8);
    add("", KvMap.class, () -> map);
    add("", KvListing.class, map::entries);
    add("", KvMirror.class, () -> map.mirror(100, PATIENCE));
    subjects.add(
        new Subject(
            "", TransactionMap.class, code -> inTransaction(kv, tx -> code.accept(map.in(tx)))));
    add("", Counter.class, () -> kv.counter("counter"));
    add("", Sequence.class, () -> kv.sequence("sequence", 1));
    add("", Lease.class, this::lease);
    add("", HeldLock.class, () -> lease().lock("held", PATIENCE));
    add("", Announcement.class, () -> lease().register(map, "announced", "v"));
    add("", BackgroundTask.class, () -> lease().runAsLeader("e", "c", PATIENCE, held -> {}));
    add("", Table.Builder.class, LiveObjects::tableBuilder);
    add("", Table.class, () -> table);
    add("", Migration.class, () -> migration(row -> row, row -> row));
    add(
        "",
        WorkQueue.Builder.class,
        () -> WorkQueue.builder("q" + numbers.incrementAndGet(), Row.class));
    add("", WorkQueue.class, () -> queue);
    add("", Workers.class, () -> queue.work(1, job -> {}));
    subjects.add(new Subject("", Job.class, this::inHandler));
  }

  private void addStore(String kind, Class<?> type, Supplier<CheckpointableStore> empty) {
    // Shared, so that the next call meets a leaked lock.
    Supplier<CheckpointableStore> store =
        () -> {
          CheckpointableStore filled =
              stores.compute(
                  kind,
                  (same, last) ->
                      last == null
                              || catchThrowable(last::syncMode) instanceof IllegalStateException
                          ? empty.get()
                          : last);
          filled.put(KEY, KEY);
          return filled;
        };
    subjects.add(new Subject(kind, type, code -> code.accept(store.get())));
    add(kind, MvccSnapshot.class, () -> store.get().snapshot());
    add(kind, RecordCursor.class, () -> store.get().openRecords(KeyRange.all()));
    subjects.add(
        new Subject(
            kind,
            RaftBatch.class,
            code -> {
              try (RaftBatch batch = store.get().openRaftBatch()) {
                code.accept(batch);
              }
            }));
  }

  /* KvGroups comes last, because its calls shard the store. */
  private void addAdministration() {
    add("local", MvccStore.class, node::localStore);
    subjects.add(new Subject("", KvNode.class, code -> code.accept(node)));
    add("", KvorumClient.class, this::connect);
    add("", ClusterBackup.class, () -> node.keepClusterBackups(newPath(), PATIENCE));
    add(
        "",
        KvGroup.class,
        () -> {
          KvGroup group = node.groups().add("g", cluster.group());
          group.kv().put(KEY, KEY);
          return group;
        });
    add("", KvCluster.class, node::cluster);
    add("", KvGroups.class, node::groups);
  }

  private void add(String name, Class<?> type, Supplier<?> object) {
    subjects.add(new Subject(name, type, code -> code.accept(closeLater(object.get()))));
  }

  private static void inTransaction(ReplicatedKv kv, Consumer<Transaction> code) {
    kv.transact(tx -> {
      tx.put(KEY, KEY);
      code.accept(tx);
      return null;
    });
  }

  private void inHandler(Consumer<Object> code) {
    CompletableFuture<Object> job = new CompletableFuture<>();
    CompletableFuture<Optional<Throwable>> failure =
        job.thenApply(
            first -> Optional.ofNullable(ApplicationCode.failureOf(() -> code.accept(first))));
    queue.enqueue(ROW);
    closeLater(queue.work(1, job::complete));
    failure
        .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
        .join()
        .ifPresent(thrown -> {
          throw new AssertionError("in a handler", thrown);
        });
  }

  private static Table.Builder<String, Row> tableBuilder() {
    return Table.builder("t", Row.class, "id", String.class).index("k", "city");
  }

  /** The migration of a new table with one row. */
  Migration migration(Function<Row, Row> forward, Function<Row, Row> backward) {
    int number = numbers.incrementAndGet();
    Table<String, Row> old =
        Table.builder("old" + number, Row.class, "id", String.class).open(node.kv());
    old.put(ROW);
    return Table.builder("new" + number, Row.class, "id", String.class)
        .migratedFrom(old, forward, backward)
        .open(node.kv())
        .migration();
  }

  private KvorumClient connect() {
    return KvorumClient.builder()
        .seeds(cluster.address(node.id()))
        .requestTimeout(PATIENCE)
        .start();
  }

  private Lease lease() {
    return closeLater(Lease.open(node.kv(), PATIENCE));
  }

  private Path newPath() {
    return dir.resolve("folder" + numbers.incrementAndGet());
  }

  /** Plausible arguments. Callbacks do nothing. */
  Object[] argumentsOf(Method method) {
    return Stream.of(method.getParameters()).map(this::argumentOf).toArray();
  }

  private Object argumentOf(Parameter parameter) {
    Class<?> type = parameter.getType();
    String generic = parameter.getParameterizedType().getTypeName();
    if (generic.equals("R") || generic.equals("J")) {
      return ROW;
    } else if (parameter.getName().equals("expireAt")) {
      return 0L;
    } else if (parameter.getName().equals("commitTs")) {
      return 1_000L * numbers.incrementAndGet();
    } else if (type.isEnum()) {
      return type.getEnumConstants()[0];
    } else if (generic.endsWith("extends R>")) {
      return List.of(ROW);
    } else if (type == List.class || type == Collection.class) {
      return generic.contains("Mutation")
          ? List.of(Mutation.put(KEY, KEY))
          : generic.contains("byte[]")
              ? List.of(KEY)
              : generic.endsWith("K>") ? List.of("k") : List.of();
    }
    return Stream.of(
            "k",
            KEY,
            1,
            1L,
            true,
            Duration.ofSeconds(1),
            Instant.EPOCH,
            KeyRange.prefix(KEY),
            ReadOptions.linearizable(),
            Codec.utf8(),
            Map.of("k", "k"),
            new String[] {"city"},
            RequestId.parse("7-1"),
            Update.putIfAbsent(KEY, KEY),
            new LogPosition(1, numbers.incrementAndGet()),
            new LargeReference(1, 1),
            Routes.all(KvGroups.FIRST),
            Schedule.every(Duration.ofDays(1)),
            new ByteArrayInputStream(KEY),
            OutputStream.nullOutputStream(),
            new Ignoring(Flow.Subscription::cancel),
            newPath(),
            map,
            table,
            node.kv())
        .filter(MethodType.methodType(type).wrap().returnType()::isInstance)
        .map(Object.class::cast)
        .findFirst()
        .orElseGet(() -> {
          assertThat(type).as("add a sample of this type").isInterface();
          return Implementation.of(type, () -> {});
        });
  }

  /** Writes the key {@code k} of the map and the table, which listeners hear of. */
  void change() {
    String value = "v" + numbers.incrementAndGet();
    map.put("k", value);
    table.put(new Row("k", value));
  }

  void assertServing() {
    assertThat(node.failure()).isEmpty();
    change();
    node.localStore().put(KEY, KEY);
    client.kv().put(KEY, KEY);
    assertThat(node.kv().get(KEY)).isEqualTo(KEY);
    assertThat(node.live().isYes()).isTrue();
  }

  <T extends @Nullable Object> T closeLater(T object) {
    if (object instanceof AutoCloseable closeable) {
      opened.push(closeable);
    }
    return object;
  }

  /** Makes the held locks lost. */
  void closeLeases() {
    opened.stream().filter(Lease.class::isInstance).forEach(lease -> ((Lease) lease).close());
  }

  void closeOpened() {
    while (!opened.isEmpty()) {
      assertThatCode(opened.pop()::close).doesNotThrowAnyException();
    }
  }

  @Override
  public void close() {
    stores.values().forEach(CheckpointableStore::close);
    client.close();
    cluster.close();
  }

  private static final class Wrapper extends ForwardingKv {
    Wrapper(ReplicatedKv kv) {
      super(kv);
    }

    @Override
    protected ReplicatedKv wrap(ReplicatedKv view) {
      return new Wrapper(view);
    }
  }

  private record Ignoring(Consumer<Flow.Subscription> subscribed)
      implements Flow.Subscriber<Object> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscribed.accept(subscription);
    }

    @Override
    public void onNext(Object event) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onComplete() {}
  }
}
