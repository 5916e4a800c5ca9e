// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static io.kvorum.testkit.errors.Attempts.inNewThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.metrics.KvorumMetrics;
import io.kvorum.metrics.QueueMetrics;
import io.kvorum.metrics.RecordsMetrics;
import io.kvorum.raft.KvNode;
import io.kvorum.records.WorkQueue;
import io.kvorum.s3.S3Folder;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.TestClock;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.errors.Attempts;
import io.kvorum.testkit.errors.PublicApi;
import io.kvorum.testkit.errors.Thrown;
import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.Bean;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.session.Session;

/** Throwing callbacks and nearly full stacks in the starter, kv-metrics, kv-s3 and the testkit. */
@Tag("slow")
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class AdapterErrorsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final byte[] KEY = {'k'};

  record Task(int number) {}

  private final List<Class<?>> types = PublicApi.typesIn("(spring|metrics|s3|testkit)/[^/]*");
  private Path dir;
  private ThrowawayGroup group;
  private ReplicatedKv kv;

  @BeforeAll
  void start(@TempDir Path folder) {
    dir = folder;
    group = ThrowawayGroup.start(1, node -> {});
    kv = group.kv();
  }

  @AfterEach
  void assertServing() {
    inNewThread(() -> kv.put(KEY, KEY));
    assertThat(group.node().live().isYes()).isTrue();
  }

  @AfterAll
  void stop() {
    group.close();
  }

  @TestFactory
  Stream<DynamicTest> everyCallbackMayThrow() {
    Map<String, ThrowingConsumer<Runnable>> uses = new TreeMap<>();
    addSessionCallbacks(uses);
    addTestkitCallbacks(uses);
    binders()
        .forEach(binder ->
            uses.put(
                PublicApi.nameOf(binder.getClass()) + ".bindTo",
                code -> {
                  MeterRegistry registry = new SimpleMeterRegistry();
                  registry.config().onMeterAdded(meter -> code.run());
                  assertFails(() -> binder.bindTo(registry));
                }));
    assertThat(
            types.stream()
                .flatMap(type -> PublicApi.callsOf(type).stream())
                .filter(call -> !call.isAnnotationPresent(Bean.class))
                .filter(
                    call -> Stream.of(call.getParameterTypes()).anyMatch(AdapterErrorsTest::isCode))
                .map(PublicApi::nameOf))
        .hasSameElementsAs(uses.keySet());
    return uses.entrySet().stream()
        .map(use -> DynamicTest.dynamicTest(use.getKey(), () -> throwEachKind(use.getValue())));
  }

  private static boolean isCode(Class<?> type) {
    return type == MeterRegistry.class || (type != Session.class && PublicApi.isCallback(type));
  }

  private void throwEachKind(ThrowingConsumer<Runnable> use) throws Throwable {
    for (Thrown kind : Thrown.values()) {
      AtomicInteger calls = new AtomicInteger();
      use.accept(() -> {
        if (calls.incrementAndGet() == 1) {
          Thrown.raise(kind.create());
        }
      });
      assertThat(calls).as("%s", kind).hasPositiveValue();
      assertServing();
    }
  }

  private void addSessionCallbacks(Map<String, ThrowingConsumer<Runnable>> uses) {
    String set = "KvorumSessionRepository.set";
    uses.put(
        set + "SessionIdGenerator",
        code ->
            failsOneSave(sessions ->
                sessions.setSessionIdGenerator(() -> after(code, UUID.randomUUID().toString()))));
    uses.put(
        set + "IndexResolver",
        code -> failsOneSave(sessions -> sessions.setIndexResolver(any -> after(code, Map.of()))));
    uses.put(
        set + "ConversionService",
        code -> {
          GenericConversionService service = new GenericConversionService();
          service.addConverter(Object.class, byte[].class, any -> after(code, KEY));
          failsOneSave(sessions -> sessions.setConversionService(service));
        });
    uses.put(
        set + "ApplicationEventPublisher",
        code -> {
          try (KvorumSessionRepository sessions = new KvorumSessionRepository(kv)) {
            AtomicInteger heard = new AtomicInteger();
            sessions.setApplicationEventPublisher(event -> after(code, heard).incrementAndGet());
            saveOne(sessions);
            saveOne(sessions);
            await().atMost(PATIENCE).until(() -> heard.get() == 1);
          }
        });
  }

  private void failsOneSave(Consumer<KvorumSessionRepository> setUp) {
    try (KvorumSessionRepository sessions = new KvorumSessionRepository(kv)) {
      setUp.accept(sessions);
      assertFails(() -> saveOne(sessions));
      assertThat(sessions.findById(saveOne(sessions))).isNotNull();
    }
  }

  private static String saveOne(KvorumSessionRepository sessions) {
    Session session = sessions.createSession();
    session.setAttribute("a", "b");
    sessions.save(session);
    return session.getId();
  }

  private void addTestkitCallbacks(Map<String, ThrowingConsumer<Runnable>> uses) {
    uses.put(
        "LocalCluster.start",
        code -> leavesNoNode(code, settings -> LocalCluster.start(dir, 2, settings)));
    uses.put(
        "LocalCluster.reopen",
        code ->
            leavesNoNode(
                code, settings -> LocalCluster.reopen(dir, FreePorts.choose(2), settings)));
    uses.put(
        "ThrowawayGroup.start",
        code -> leavesNoNode(code, settings -> ThrowawayGroup.start(2, settings)));
    GeneratedValue value = new GeneratedValue(1, 100);
    uses.put(
        "GeneratedValue.stream",
        code -> assertFails(() -> kv.putStream(KEY, value.stream(50, code::run))));
    uses.put(
        "GeneratedValue.check",
        code -> assertFails(() -> value.check(value.stream(50, code::run))));
  }

  /* The settings of the second node throw, when the first may be running. */
  private static void leavesNoNode(Runnable code, Consumer<Consumer<KvNode.Builder>> start) {
    int port = FreePorts.choose(1).get(0);
    AtomicInteger nodes = new AtomicInteger();
    assertFails(() ->
        start.accept(node -> {
          if (nodes.incrementAndGet() == 1) {
            node.peer("n1", "127.0.0.1:" + port);
          } else {
            code.run();
          }
        }));
    assertFree(port);
  }

  private static void assertFree(int port) {
    assertThatCode(() -> new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close())
        .doesNotThrowAnyException();
  }

  /* Some of the throwables cannot be printed. */
  private static void assertFails(ThrowingCallable call) {
    assertThat(catchThrowable(call) != null).as("the call fails").isTrue();
  }

  private static <T> T after(Runnable code, T result) {
    code.run();
    return result;
  }

  private List<MeterBinder> binders() {
    return List.of(
        new KvorumMetrics(group.node()),
        new QueueMetrics(WorkQueue.builder("q", Task.class).open(kv)),
        new RecordsMetrics(kv));
  }

  @Test
  void everyStatefulTypeIsTriedOnAFullStackBelow() {
    assertThat(
            types.stream()
                .filter(type -> !type.isInterface() && !type.isRecord())
                .filter(type ->
                    PublicApi.instanceMethodsOf(type).stream()
                        .anyMatch(call -> !call.isAnnotationPresent(Bean.class))))
        .containsExactlyInAnyOrder(
            KvorumLockRegistry.class,
            KvorumLockProvider.class,
            KvorumSessionRepository.class,
            KvorumMetrics.class,
            QueueMetrics.class,
            RecordsMetrics.class,
            S3Folder.class,
            S3Folder.Builder.class,
            LocalCluster.class,
            ThrowawayGroup.class,
            TestClock.class);
  }

  @Test
  void aRegistrysLockIsReleased() {
    onBothStacks(stack -> {
      try (KvorumLockRegistry ours = new KvorumLockRegistry(kv, HOUR);
          KvorumLockRegistry theirs = new KvorumLockRegistry(kv, HOUR)) {
        Lock lock = ours.obtain("lock");
        stack.run(lock::lock);
        assertThat(stack.<Boolean>call(lock::tryLock)).isTrue();
        stack.run(() -> ours.renewLock("lock"));
        stack.run(lock::unlock);
        Lock other = theirs.obtain("lock");
        assertThat(other.tryLock()).isFalse();
        stack.run(lock::unlock);
        await().pollInSameThread().atMost(PATIENCE).until(other::tryLock);
        other.unlock();
        stack.run(ours::close);
      }
    });
  }

  @Test
  void aJobsLockIsReleased() {
    LockConfiguration times = new LockConfiguration(Instant.now(), "job", HOUR, Duration.ZERO);
    onBothStacks(stack -> {
      try (KvorumLockProvider locks = new KvorumLockProvider(kv, HOUR)) {
        SimpleLock first = stack.call(() -> locks.lock(times)).orElseThrow();
        SimpleLock extended = stack.call(() -> first.extend(HOUR, Duration.ZERO)).orElseThrow();
        assertThat(locks.lock(times)).isEmpty();
        stack.run(extended::unlock);
        await()
            .atMost(PATIENCE)
            .until(() -> locks.lock(times), Optional::isPresent)
            .orElseThrow()
            .unlock();
        stack.run(locks::close);
      }
    });
  }

  @Test
  void sessionsAndTheirEventsAreKept() {
    onBothStacks(stack -> {
      try (KvorumSessionRepository sessions = stack.call(() -> new KvorumSessionRepository(kv))) {
        AtomicInteger events = new AtomicInteger();
        stack.run(() -> sessions.setApplicationEventPublisher(any -> events.incrementAndGet()));
        String id = stack.call(() -> saveOne(sessions));
        Session found = stack.call(() -> Objects.requireNonNull(sessions.findById(id)));
        assertThat(stack.<String>call(() -> found.getRequiredAttribute("a"))).isEqualTo("b");
        stack.run(() -> sessions.deleteById(id));
        await().atMost(PATIENCE).until(() -> events.get() == 2);
        stack.run(sessions::close);
      }
    });
  }

  @Test
  void metersAreBoundReadAndRemoved() {
    onBothStacks(stack -> {
      for (MeterBinder binder : binders()) {
        MeterRegistry registry = new SimpleMeterRegistry();
        stack.run(() -> binder.bindTo(registry));
        assertThat(registry.getMeters()).isNotEmpty();
        stack.run(
            () -> registry.forEachMeter(meter -> meter.measure().forEach(Measurement::getValue)));
        if (binder instanceof KvorumMetrics metrics) {
          stack.run(metrics::close);
          assertServing();
          assertThat(registry.getMeters()).isEmpty();
        }
      }
    });
  }

  @Test
  void aBucketsFolderOpensAndCloses() {
    S3Folder.Builder builder =
        S3Folder.builder("s3://backups/shop")
            .endpoint("http://127.0.0.1:" + FreePorts.choose(1).get(0))
            .region("us-east-1")
            .keys("access", "secret");
    onBothStacks(stack -> {
      S3Folder folder = stack.call(builder::open);
      stack.run(folder::close);
      assertThat(folder.path().getFileSystem().isOpen()).isFalse();
    });
  }

  @Test
  void theTestkitLosesNoNodeAndStepsItsClockOnce() {
    onBothStacks(stack -> {
      try (ThrowawayGroup own = stack.call(() -> ThrowawayGroup.start(1, node -> {}))) {
        stack.run(() -> own.clock().advance(HOUR));
        assertThat(own.clock().asClock().instant())
            .isBefore(Instant.now().plus(HOUR).plus(PATIENCE));
        int port = own.cluster().ports().get(0);
        stack.run(() -> own.cluster().stop("n1"));
        assertFree(port);
        stack.call(() -> own.cluster().start("n1")).kv().put(KEY, KEY);
        stack.run(own::close);
        assertFree(port);
      }
    });
  }

  /* The empty stack comes first, because the JVM cannot repeat a failed class initialization. */
  private static void onBothStacks(Consumer<CallStack> scenario) {
    inNewThread(() -> scenario.accept(new CallStack(Attempts::make)));
    inNewThread(() -> scenario.accept(new CallStack(Attempts::onTheWayBack)));
  }

  private record CallStack(Consumer<Attempts> way) {
    @SuppressWarnings("unchecked")
    <T> T call(Callable<T> call) {
      Attempts attempts = new Attempts(call);
      way.accept(attempts);
      if (attempts.result == null) {
        throw new AssertionError("the call has failed", attempts.failure);
      }
      return (T) attempts.result;
    }

    void run(Runnable call) {
      call(Executors.callable(call, true));
    }
  }
}
