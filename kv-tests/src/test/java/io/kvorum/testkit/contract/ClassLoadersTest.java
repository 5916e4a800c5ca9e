// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.powerloss.ChildJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The context class loader of Kvorum's threads does not depend on who has called first. */
@Timeout(300)
final class ClassLoadersTest {

  record Job(int number) {}

  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final ClassLoader OWN = KvNode.class.getClassLoader();

  /** Sees no class of Kvorum, like the common pool's loader in a Spring Boot jar. */
  private static final ClassLoader BLIND = ClassLoader.getPlatformClassLoader();

  private final ClassLoader application = new ClassLoader("application", OWN) {};

  @TempDir Path folder;

  private static <T> T with(ClassLoader loader, Callable<T> call) throws Exception {
    ClassLoader before = loader();
    Thread.currentThread().setContextClassLoader(loader);
    try {
      return call.call();
    } finally {
      Thread.currentThread().setContextClassLoader(before);
    }
  }

  private static ClassLoader loader() {
    return Thread.currentThread().getContextClassLoader();
  }

  private static ClassLoader awaited(CompletableFuture<ClassLoader> seen) throws Exception {
    return seen.get(WAIT.toSeconds(), TimeUnit.SECONDS);
  }

  /* The loader in each kind of thread that runs an application's code. */
  private static Map<String, ClassLoader> loadersOfCallbacks(ReplicatedKv kv) throws Exception {
    Map<String, ClassLoader> seen = new TreeMap<>();
    CompletableFuture<ClassLoader> onCommit = new CompletableFuture<>();
    seen.put(
        "body",
        awaited(
            kv.transactAsync(tx -> {
              tx.put(EveryStore.bytes("k"), EveryStore.bytes("v"));
              tx.onCommit(commit -> onCommit.complete(loader()));
              return loader();
            })));
    seen.put("onCommit", awaited(onCommit));
    KvMap<String, String> map = kv.map("m/", Codec.utf8(), Codec.utf8());
    map.put("a", "loaded");
    CompletableFuture<ClassLoader> inCodec = new CompletableFuture<>();
    Codec<String> noting =
        Codec.utf8()
            .as(
                text -> {
                  inCodec.complete(loader());
                  return text;
                },
                text -> text);
    try (KvMirror<String, String> mirror = kv.map("m/", Codec.utf8(), noting).mirror(10, WAIT)) {
      seen.put("mirror", awaited(inCodec));
    }
    try (Lease holder = Lease.open(kv, WAIT);
        Lease waiter = Lease.open(kv, WAIT)) {
      HeldLock held = holder.lock("lock", WAIT);
      CompletableFuture<ClassLoader> inDependent = new CompletableFuture<>();
      var _ = waiter.lockAsync("lock", WAIT).thenRun(() -> inDependent.complete(loader()));
      held.close();
      seen.put("lock", awaited(inDependent));
    }
    seen.putAll(loadersOfTasks(kv));
    return seen;
  }

  private static Map<String, ClassLoader> loadersOfTasks(ReplicatedKv kv) throws Exception {
    CompletableFuture<ClassLoader> inLeader = new CompletableFuture<>();
    CompletableFuture<ClassLoader> inHandler = new CompletableFuture<>();
    WorkQueue<Job> queue = WorkQueue.builder("jobs", Job.class).open(kv);
    queue.enqueue(new Job(1));
    try (Lease lease = Lease.open(kv, WAIT);
        BackgroundTask task =
            lease.runAsLeader("e", "c", WAIT, any -> inLeader.complete(loader()));
        Workers workers = queue.work(1, job -> inHandler.complete(loader()))) {
      return Map.of("leader task", awaited(inLeader), "handler", awaited(inHandler));
    }
  }

  @Test
  void threadsGetTheLoaderOfTheStart() throws Exception {
    try (LocalCluster cluster = with(application, () -> LocalCluster.start(folder, 1));
        KvorumClient client =
            with(BLIND, () -> KvorumClient.builder().seeds(cluster.address("n1")).start())) {
      ReplicatedKv kv = cluster.awaitKv();

      assertThat(with(BLIND, () -> loadersOfCallbacks(kv)))
          .allSatisfy((thread, loader) -> assertThat(loader).as(thread).isSameAs(application));
      assertThat(with(OWN, () -> loadersOfTasks(kv)).values()).containsOnly(application);
      assertThat(with(BLIND, () -> loadersOfCallbacks(client.kv())).values()).containsOnly(OWN);
    }
  }

  @Test
  void codeKeepsTheLoaderOfAnApplicationThatSharesTheNode() throws Exception {
    try (KvNode node = KvNode.open(folder)) {
      for (ReplicatedKv kv : List.of(node.kv(), Decorated.of(node.kv()))) {
        assertThat(with(application, () -> loadersOfCallbacks(kv)))
            .allSatisfy((thread, loader) -> assertThat(loader).as(thread).isSameAs(application));
        assertThat(loadersOfCallbacks(kv).values()).containsOnly(OWN);
      }
    }
  }

  /* Ratis keeps the loader of its first caller, so each case needs a new JVM. */
  @ParameterizedTest
  @ValueSource(strings = {"start", "restore"})
  @Tag("slow")
  @Tag("gate")
  void theFirstCallOfAProcessMayComeFromThePool(String first) throws Exception {
    try (KvNode node = KvNode.open(folder.resolve("old"))) {
      node.kv().counter("c").increment();
      node.backup(folder.resolve("backups"));
    }
    try (ChildJvm child = ChildJvm.start(FirstCall.class, List.of(folder.toString(), first))) {
      child.awaitSuccess(Duration.ofMinutes(2));
      assertThat(child.output()).contains("counter " + (first.equals("restore") ? 2 : 1));
    }
  }

  static final class FirstCall {
    public static void main(String[] arguments) throws Exception {
      KvNode.Builder builder = KvNode.builder().dataDir(Path.of(arguments[0], "new"));
      if (arguments[1].equals("restore")) {
        with(BLIND, () -> builder.restore(Path.of(arguments[0], "backups")));
      }
      try (KvNode node = with(BLIND, builder::start)) {
        System.out.println("counter " + node.kv().counter("c").increment());
      }
    }
  }
}
