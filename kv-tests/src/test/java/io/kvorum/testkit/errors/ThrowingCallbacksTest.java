// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.errors;

import static io.kvorum.testkit.errors.Thrown.raise;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.observe.NodeListener;
import io.kvorum.records.Migration;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.store.rocks.db.FailStop;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.tls.TestAuthority;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Throws each kind of throwable through each parameter of the public API that takes code. */
@Tag("slow")
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ThrowingCallbacksTest {

  private static final Duration PATIENCE = LiveObjects.PATIENCE;

  /** The product never calls these arguments. An in-memory store cannot fail. */
  private static final Pattern NEVER_CALLED =
      Pattern.compile(
          ".*[.]remove(Listener|TimeObserver)|InMemoryMvccStore.onFailure|FeedHandler.reload");

  private static final Set<String> WITH_OWN_TEST =
      Set.of(
          "KvNode.Builder.listener",
          "KvNode.Builder.addresses",
          "Table.Builder.migratedFrom",
          "TlsOptions.managers",
          "CheckpointableStore.onFailure",
          "RocksMvccStore.onFailure");

  private LiveObjects objects;

  @BeforeAll
  void start(@TempDir Path dir) {
    objects = new LiveObjects(dir);
  }

  @AfterAll
  void stop() {
    objects.close();
  }

  @TestFactory
  List<DynamicTest> theNodeAndItsThreadsSurvive() {
    List<DynamicTest> tests = new ArrayList<>();
    List<Executable> calls =
        Stream.concat(LiveObjects.TYPES.stream(), Stream.of(Flow.Publisher.class))
            .flatMap(type -> PublicApi.callsOf(type).stream())
            .toList();
    for (Executable call : calls) {
      String name = PublicApi.nameOf(call);
      if (!WITH_OWN_TEST.contains(name) && !NEVER_CALLED.matcher(name).matches()) {
        IntStream.range(0, call.getParameterCount())
            .filter(i -> PublicApi.isCallback(call.getParameterTypes()[i]))
            .forEach(i ->
                tests.add(DynamicTest.dynamicTest(name + " #" + i, () -> check((Method) call, i))));
      }
    }
    assertThat(tests)
        .extracting(DynamicTest::getDisplayName)
        .contains("KvMirror.onChange #0", "WorkQueue.work #1");
    return tests;
  }

  private void check(Method method, int parameter) {
    List<LiveObjects.Subject> subjects =
        Modifier.isStatic(method.getModifiers())
            ? List.of(new LiveObjects.Subject("", Object.class, code -> code.accept("static")))
            : objects.subjects.stream()
                .filter(subject -> subject.type() == method.getDeclaringClass())
                .toList();
    assertThat(subjects).as("add this type to LiveObjects").isNotEmpty();
    for (LiveObjects.Subject subject : subjects) {
      for (Thrown kind : Thrown.values()) {
        Thrower thrower = new Thrower(kind);
        Object[] arguments = objects.argumentsOf(method);
        arguments[parameter] = thrower.as(method.getParameterTypes()[parameter]);
        try {
          Throwable thrown =
              catchThrowable(
                  () -> subject.scope().accept(target -> invoke(method, target, arguments)));
          assertThat(thrown instanceof ConditionTimeoutException).as("%s hangs", kind).isFalse();
          await(
                  kind
                      + " is thrown; the call ended with "
                      + (thrown == null ? null : ApplicationCode.describe(thrown)))
              .pollInSameThread()
              .pollDelay(Duration.ZERO)
              .atMost(Duration.ofSeconds(20))
              .until(thrower::hasThrown);
          objects.assertServing();
          thrower.assertThreadsSurvived();
        } finally {
          objects.closeOpened();
        }
      }
    }
  }

  private void invoke(Method method, Object target, Object[] arguments) {
    try {
      use(objects.closeLater(method.invoke(target, arguments)));
    } catch (InvocationTargetException e) {
      raise(Objects.requireNonNull(e.getCause()));
    } catch (IllegalAccessException e) {
      throw new LinkageError(method + " is not public", e);
    }
    if (target instanceof HeldLock) {
      objects.closeLeases();
    } else if (target instanceof KvorumClient client) {
      use(client.kv());
    } else if (target instanceof KvGroup group) {
      use(group.kv());
    } else if (!(target instanceof Transaction)) {
      objects.change();
    }
  }

  /* Makes the result of a call run the code that it was given. */
  @SuppressWarnings("unchecked")
  private void use(@Nullable Object result) {
    if (result instanceof CompletableFuture<?> future) {
      await().pollDelay(Duration.ZERO).atMost(PATIENCE).until(future::isDone);
    } else if (result instanceof ReplicatedKv kv) {
      kv.putAsync(LiveObjects.KEY, LiveObjects.KEY).join();
    } else if (result instanceof Codec<?> codec) {
      use(objects.node.kv().map("k/", Codec.utf8(), codec));
    } else if (result instanceof KvMap<?, ?> map) {
      useCodecs((KvMap<String, String>) map);
    } else if (result instanceof KvListing<?> listing) {
      listing.page(null, 1);
    } else if (result instanceof WorkQueue.Builder<?> builder) {
      use(builder.open(objects.node.kv()));
    } else if (result instanceof WorkQueue<?> queue) {
      ((WorkQueue<LiveObjects.Row>) queue).enqueue(LiveObjects.ROW);
    } else if (result instanceof Workers) {
      use(objects.queue);
    }
  }

  /* On the threads of a watch, of callbacks, and of the caller. */
  private void useCodecs(KvMap<String, String> map) {
    ReplicatedKv kv = objects.node.kv();
    kv.deletePrefix(LiveObjects.KEY);
    KvMirror<String, String> mirror = objects.closeLater(map.mirror(10, PATIENCE));
    mirror.onChange((key, before, now) -> {});
    long written = kv.put(new byte[] {'k', '/', 'k'}, LiveObjects.KEY).timestamp();
    await()
        .atMost(PATIENCE)
        .until(() -> mirror.timestamp() >= written || catchThrowable(mirror::size) != null);
    ApplicationCode.failureOf(() -> map.getAsync("k").thenRun(() -> {}).join());
    map.put("k", "v");
  }

  @ParameterizedTest
  @EnumSource
  void aMigrationWhoseMappingThrowsCanBeRolledBack(Thrown kind) {
    for (boolean isForward : List.of(true, false)) {
      Thrower thrower = new Thrower(kind);
      @SuppressWarnings("unchecked")
      var throwing = (Function<LiveObjects.Row, LiveObjects.Row>) thrower.as(Function.class);
      Migration migration =
          objects.migration(isForward ? throwing : row -> row, isForward ? row -> row : throwing);
      assertThat(ApplicationCode.failureOf(migration::start)).isNotNull();
      assertThat(thrower.hasThrown()).isTrue();
      assertThat(migration.phase()).isEqualTo(Migration.Phase.COPYING);
      migration.rollBack();
      assertThat(migration.phase()).isEqualTo(Migration.Phase.DECLARED);
      objects.assertServing();
      thrower.assertThreadsSurvived();
    }
  }

  @Test
  void aListenerALookupAndTlsManagersAreCalledAgainAfterTheyThrow(@TempDir Path dir)
      throws Exception {
    Thrower listener = new Thrower(null);
    Thrower lookup = new Thrower(null);
    Thrower keys = new Thrower(null);
    Thrower trust = new Thrower(null);
    // Clients with the same options would resume a session, which asks no manager.
    Supplier<TlsOptions> tls = TestAuthority.withManagers(keys, trust);
    @SuppressWarnings("unchecked")
    Function<String, Optional<String>> addresses =
        (Function<String, Optional<String>>) lookup.as(Function.class);
    try (LocalCluster cluster =
        LocalCluster.start(
            dir,
            2,
            node -> {
              StableLeader.patient(node);
              node.tls(tls.get())
                  .listener((NodeListener) listener.as(NodeListener.class))
                  .addresses(addresses);
            })) {
      KvorumClient.Builder clients =
          KvorumClient.builder().seeds(cluster.address("n1")).requestTimeout(PATIENCE);
      for (Thrown kind : Thrown.values()) {
        listener.throwDuring(
            kind,
            () -> cluster.awaitLeader().transferLeadership(cluster.awaitFollower().id(), PATIENCE));
        lookup.throwDuring(kind, () -> {});
        keys.throwDuring(kind, () -> {}); // the nodes check the certificate's expiry
        for (Thrower inHandshake : List.of(keys, trust)) {
          clients.tls(tls.get());
          CompletableFuture<KvorumClient> started = new CompletableFuture<>();
          inHandshake.throwDuring(kind, () -> started.complete(clients.start()));
          try (KvorumClient client = started.join()) {
            use(client.kv());
          }
        }
        assertThat(cluster.running()).allMatch(node -> node.live().isYes());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Thrown.class)
  void aStoreReportsItsOwnFailureAndNotItsListeners(Thrown kind) {
    FailStop failStop = new FailStop(Path.of("store"));
    failStop.onFailure(failure -> raise(kind.create()));
    assertThat(failStop.damaged("a record").getSuppressed()).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(Thrown.class)
  void aDependentOfAFutureMayThrow(Thrown kind) {
    Thrower thrower = new Thrower(kind);
    CompletableFuture<Boolean> attached = new CompletableFuture<>();
    var _ = objects.node.kv().transactAsync(tx -> attached.join()).thenRun(thrower);
    attached.complete(true);
    await().atMost(PATIENCE).until(thrower::hasThrown);
    objects.assertServing();
  }

  @ParameterizedTest
  @EnumSource(Thrown.class)
  void workersOutliveAFailureOfTheirClock(Thrown kind) {
    Thrower thrower = new Thrower(null);
    WorkQueue<LiveObjects.Row> queue =
        WorkQueue.builder("clocked", LiveObjects.Row.class)
            .clock(() -> {
              if (!Thread.currentThread().getName().endsWith("-sweep")) { // it ends after one pass
                thrower.run();
              }
              return Instant.now();
            })
            .open(objects.node.kv());
    CompletableFuture<Object> handled = new CompletableFuture<>();
    try (Workers workers = queue.work(1, handled::complete)) {
      thrower.throwDuring(kind, () -> {});
      queue.enqueue(LiveObjects.ROW);
      assertThat(handled).succeedsWithin(PATIENCE);
      assertThat(workers.lostThreads()).isZero();
    }
  }

  @Test
  void theApplicationsOwnHandlerStillHearsOfAMirrorsListener() throws InterruptedException {
    Throwable planted = Thrown.STACK_OVERFLOW.create();
    List<Throwable> heard = new CopyOnWriteArrayList<>();
    try (KvMirror<String, String> mirror = objects.map.mirror(10, PATIENCE)) {
      Thread thread =
          new Thread(() -> mirror.replayAndListen((key, before, now) -> raise(planted)));
      thread.setUncaughtExceptionHandler((same, failure) -> heard.add(failure));
      thread.start();
      thread.join();
    }
    assertThat(heard).containsOnly(planted);
  }

  /** The application's code. */
  private static final class Thrower implements Runnable {

    /** No pool ends an idle thread sooner. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Map<Thread, Long> lastThrows = new ConcurrentHashMap<>();
    private volatile @Nullable Thrown kind;
    private volatile boolean hasThrown;

    Thrower(@Nullable Thrown kind) {
      this.kind = kind;
    }

    @Override
    public void run() {
      Thrown now = kind;
      if (now != null) {
        // A node ends surplus threads at any time, but stops if an Error ends one.
        if (!(Thread.currentThread().getUncaughtExceptionHandler()
            instanceof ApplicationCode.NodeHandler)) {
          lastThrows.put(Thread.currentThread(), System.nanoTime());
        }
        hasThrown = true;
        raise(now.create());
      }
    }

    boolean hasThrown() {
      return hasThrown;
    }

    void throwDuring(Thrown thrown, Runnable trigger) {
      hasThrown = false;
      kind = thrown;
      trigger.run();
      await().atMost(PATIENCE).until(this::hasThrown);
      kind = null;
      assertThreadsSurvived();
    }

    void assertThreadsSurvived() {
      lastThrows.forEach((thread, nanos) ->
          assertThat(thread.isAlive() || System.nanoTime() - nanos >= IDLE_NANOS)
              .as("%s is alive", thread.getName())
              .isTrue());
    }

    Object as(Class<?> type) {
      return Implementation.of(type, this);
    }
  }
}
