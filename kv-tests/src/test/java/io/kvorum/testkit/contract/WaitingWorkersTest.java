// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers on a wrapper while no node is open. In a JVM of its own, where no other test has one. */
@Tag("slow")
class WaitingWorkersTest {
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  record Mail(String to) {}

  @Test
  void theyHaveNoThreadAndGoOnWithTheNextNode(@TempDir Path folder) throws Exception {
    Path output = folder.resolve("output");
    Process service =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty(
                    "surefire.test.class.path", System.getProperty("java.class.path")),
                Service.class.getName(),
                folder.resolve("node").toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(service.waitFor(3, TimeUnit.MINUTES)).isTrue();
      assertThat(service.exitValue()).as(Files.readString(output)).isZero();
    } finally {
      service.destroyForcibly();
    }
  }

  static final class Service {
    private static final AtomicReference<ReplicatedKv> TARGET = new AtomicReference<>();

    private Service() {}

    public static void main(String[] arguments) throws InterruptedException {
      Path dir = Path.of(arguments[0]);
      CountDownLatch sent = new CountDownLatch(1);
      WorkQueue<Mail> mails;
      try (KvNode node = KvNode.open(dir)) {
        TARGET.set(node.kv());
        mails = WorkQueue.builder("mails", Mail.class).open(wrapper());
        mails.work(1, job -> sent.countDown()); // the service keeps no reference
      }
      await().atMost(PATIENCE).during(Duration.ofSeconds(5)).until(Service::hasNoThread);
      System.gc();

      try (KvNode node = KvNode.open(dir)) {
        TARGET.set(node.kv());
        mails.enqueue(new Mail("ann"));
        assertThat(sent.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
      }
      await().atMost(PATIENCE).until(Service::hasNoThread);
      resumesOnANodeThatTheWrapperOpens(dir.resolveSibling("other"));
    }

    private static void resumesOnANodeThatTheWrapperOpens(Path dir) throws InterruptedException {
      AtomicReference<KvNode> node = new AtomicReference<>(KvNode.open(dir));
      AtomicInteger opens = new AtomicInteger();
      InvocationHandler onDemand =
          (proxy, method, arguments) -> {
            if (Thread.currentThread().getName().startsWith("kvorum-resume")
                && !requireNonNull(node.get()).live().isYes()) {
              if (opens.incrementAndGet() <= 3) {
                throw new UnavailableException("the disk is not mounted yet", null);
              }
              node.set(KvNode.open(dir));
            }
            return Proxy.getInvocationHandler(Decorated.of(requireNonNull(node.get()).kv()))
                .invoke(proxy, method, arguments);
          };
      Class<?>[] types = {ReplicatedKv.class};
      ReplicatedKv kv =
          (ReplicatedKv) Proxy.newProxyInstance(types[0].getClassLoader(), types, onDemand);
      CountDownLatch sent = new CountDownLatch(1);
      WorkQueue<Mail> letters = WorkQueue.builder("letters", Mail.class).open(kv);
      letters.enqueue(new Mail("bob"), Duration.ofSeconds(3));
      try (Workers workers = letters.work(1, job -> sent.countDown())) {
        requireNonNull(node.get()).close();
        assertThat(sent.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
      }
      requireNonNull(node.get()).close();
    }

    private static ReplicatedKv wrapper() {
      Class<?>[] types = {ReplicatedKv.class};
      InvocationHandler forward =
          (proxy, method, arguments) ->
              Proxy.getInvocationHandler(Decorated.of(requireNonNull(TARGET.get())))
                  .invoke(proxy, method, arguments);
      return (ReplicatedKv) Proxy.newProxyInstance(types[0].getClassLoader(), types, forward);
    }

    private static boolean hasNoThread() {
      return Thread.getAllStackTraces().keySet().stream()
          .noneMatch(thread -> thread.getName().contains("mails"));
    }
  }
}
