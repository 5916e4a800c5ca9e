// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.errors;

import static io.kvorum.testkit.errors.Attempts.inNewThread;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.observe.TimeObserver;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Makes every public call at each depth near the end of the stack, until it has enough room. */
@Tag("slow")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class FullStackTest {

  /** They share no state with a running node, or the test calls their implementations. */
  private static final Set<String> WITHOUT_OBJECT =
      Set.of(
          "CheckpointableStore",
          "StoreReader",
          "BackupReport",
          "ClusterStatus",
          "ClusterStatus.Group",
          "ClusterStatus.Node",
          "KvEntry",
          "KvNode.Builder",
          "KvorumClient.Builder",
          "MapChange",
          "QueuedJob",
          "Recovery",
          "Routes",
          "Schedule",
          "TlsOptions",
          "Update",
          "UpdateResult",
          "WatchSubscriber",
          "WorkQueue.DeadLetter",
          "WorkQueue.Statistics");

  /** The first would end the test's node, and the second waits for ever. */
  private static final Set<String> LEFT_OUT = Set.of("KvNode.close", "BackgroundTask.join");

  private LiveObjects objects;

  @BeforeAll
  void start(@TempDir Path dir) {
    objects = new LiveObjects(dir);
  }

  @AfterAll
  void stop() {
    inNewThread(objects::close);
  }

  @Test
  void everyPublicTypeHasAnObjectOrNeedsNone() {
    Set<Class<?>> covered = new HashSet<>();
    objects.subjects.forEach(subject -> covered.add(subject.type()));
    LiveObjects.TYPES.stream()
        .flatMap(type -> PublicApi.callsOf(type).stream())
        .flatMap(call -> Stream.of(call.getParameterTypes()))
        .filter(PublicApi::isCallback)
        .forEach(covered::add);
    assertThat(
            LiveObjects.TYPES.stream()
                .filter(type ->
                    !type.isRecord()
                        && !type.isEnum()
                        && !type.isSealed()
                        && !Throwable.class.isAssignableFrom(type))
                .filter(
                    type -> !covered.contains(type) && !PublicApi.instanceMethodsOf(type).isEmpty())
                .map(PublicApi::nameOf))
        .as("add a stateful type to LiveObjects")
        .isSubsetOf(WITHOUT_OBJECT);
  }

  @TestFactory
  Stream<DynamicTest> theNodeAndTheCallStillWork() {
    return objects.subjects.stream()
        .flatMap(subject ->
            PublicApi.instanceMethodsOf(subject.type()).stream()
                .filter(method -> !LEFT_OUT.contains(PublicApi.nameOf(method)))
                .map(method ->
                    DynamicTest.dynamicTest(
                        PublicApi.nameOf(method) + " " + subject.name(),
                        () -> check(subject, method))));
  }

  /* A lock that the deep thread has leaked blocks the threads after it. */
  private void check(LiveObjects.Subject subject, Method method) {
    call(subject, method, Attempts::make); // the JVM cannot repeat a failed class initialization
    call(subject, method, Attempts::onTheWayBack);
    call(subject, method, Attempts::make);
    inNewThread(objects::assertServing);
  }

  private void call(LiveObjects.Subject subject, Method method, Consumer<Attempts> way) {
    Object[] arguments = objects.argumentsOf(method);
    Consumer<Object> code =
        target -> {
          Attempts attempts = new Attempts(() -> method.invoke(target, arguments));
          way.accept(attempts);
          assertThat(attempts.hadRoom).isTrue();
          if (attempts.result instanceof RaftBatch batch) {
            batch.close();
          } else if (attempts.result instanceof CompletableFuture<?> future) {
            future.handle((result, failure) -> objects.closeLater(result)).join();
          } else {
            objects.closeLater(attempts.result);
          }
        };
    try {
      inNewThread(() -> {
        try {
          subject.scope().accept(code);
        } catch (InvalidArgumentException e) {
          assertThat(subject.type())
              .as("%s", e)
              .isEqualTo(Transaction.class); // the commit refuses the arguments
        }
      });
    } finally {
      inNewThread(objects::closeOpened);
    }
  }

  @Test
  void aNodeStartsAndClosesCompletelyOrNotAtAll(@TempDir Path dir) {
    KvNode.open(dir).close();
    Attempts start = new Attempts(() -> KvNode.open(dir));
    inNewThread(start::onTheWayBack);
    KvNode node = (KvNode) Objects.requireNonNull(start.result);
    node.kv().put(LiveObjects.KEY, LiveObjects.KEY);
    inNewThread(new Attempts(Executors.callable(node::close))::onTheWayBack);
    try (KvNode again = KvNode.open(dir)) {
      assertThat(again.kv().get(LiveObjects.KEY)).isEqualTo(LiveObjects.KEY);
    }
  }

  @Test
  void anObserverIsNotRemovedForItsCallersStack() {
    AtomicInteger calls = new AtomicInteger();
    objects.client.addTimeObserver(
        (TimeObserver)
            Implementation.of(
                TimeObserver.class,
                () -> {
                  StackReserve.checkRelease();
                  calls.incrementAndGet();
                }));
    ReplicatedKv kv = objects.client.kv();
    kv.get(LiveObjects.KEY);
    inNewThread(new Attempts(() -> kv.get(LiveObjects.KEY))::onTheWayBack);
    calls.set(0);
    kv.get(LiveObjects.KEY);
    assertThat(calls).hasPositiveValue();
  }
}
