// SPDX-License-Identifier: Apache-2.0
package io.kvorum.arch;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.junit.ArchTest;
import io.kvorum.arch.CallGraph.Call;
import io.kvorum.arch.CallGraph.Method;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.slf4j.Logger;

/**
 * No thread parks inside a monitor that a caller's thread can enter. Up to JDK 23, a virtual thread
 * keeps its carrier while it holds a monitor or waits for one, so such a park can stop all virtual
 * threads. UnrulyCallerTest finds parks that the calls in the bytecode do not show.
 */
final class MonitorRules {

  private static final Pattern PARKS =
      Pattern.compile(
          String.join(
              "|",
              ".*\\.wait",
              "java/lang/Thread\\.(sleep|join)",
              "org/slf4j/Logger\\.(trace|debug|info|warn|error)", // an appender has a lock
              // Netty takes a lock for a buffer, and gRPC may run the tasks of other threads.
              "org/apache/ratis/thirdparty/io/grpc/.*",
              "java/util/concurrent/("
                  + String.join(
                      "|",
                      "TimeUnit\\.(sleep|timed.*)",
                      "locks/.*\\.(park.*|lock.*|(read|write)Lock)",
                      ".*\\.(await|acquire).*",
                      ".*Blocking(Queue|Deque)\\.\\w+",
                      "(ThreadPoolExecutor|ScheduledExecutorService|ScheduledThread.*)\\.\\w+",
                      ".*Future\\.(get|join)",
                      // These run the future's dependents, which may do anything.
                      "CompletableFuture\\.complete(Exceptionally)?")
                  + ")"));

  /** The search ends at these: what they call depends on their arguments. */
  private static final Set<String> NOT_FOLLOWED = Set.of("ApplicationCode.failureOf");

  /** Classes and methods whose monitors only our own threads enter. */
  private static final Set<String> OWN_THREADS_ONLY =
      Set.of(
          "Appender",
          "ClosedTimestamps",
          "DiskHealth",
          "DivergenceCheck",
          "DivergenceCheck$Round",
          "EligibilityCheck.learn",
          "FailureDetector",
          "FeedCalls$Polled",
          "GroupBlobs",
          "NodeLifecycle",
          "RatisLogLevels",
          "RatisThreads",
          "ReceivedCheckpoint",
          "Replicas",
          "RpcServer$Stream",
          "SeedDiscovery",
          "Tls");

  private static final Set<String> HARMLESS =
      Set.of(
          // Our own threads wait here, and that releases the monitor.
          "ApplyQueue.add",
          "ApplyQueue.awaitDone",
          "ApplyQueue.take",
          "Backlog.flush",
          "FlushAlarms.awaitDue",
          "Watchdog.awaitRound",
          // This completes a future that has no dependents yet.

          "LogFsyncs.truncate");

  @ArchTest
  void nothingParksInsideAMonitor(JavaClasses product) throws IOException {
    Map<String, String> parks =
        parksInMonitors(
            product.that(
                resideOutsideOfPackages(
                    "io.kvorum.cli..", "io.kvorum.bench..", "io.kvorum.testkit..")));
    parks
        .keySet()
        .removeIf(
            method ->
                HARMLESS.contains(method)
                    || OWN_THREADS_ONLY.contains(method)
                    || OWN_THREADS_ONLY.contains(method.substring(0, method.indexOf('.'))));

    assertThat(String.join("\n", parks.values()))
        .as("Move these calls out of their monitors, or use a Mutex")
        .isEmpty();
  }

  @ArchTest
  void injectedParksAreFoundAndNoOthers(JavaClasses product) throws IOException {
    JavaClasses injected = new ClassFileImporter().importClasses(Injected.class, Step.class);

    assertThat(parksInMonitors(injected).keySet())
        .map(method -> method.substring(method.indexOf('.') + 1))
        .containsExactly(
            "completes", "computes", "locksInALambda", "logs", "schedules", "sends", "takesAStep");
  }

  interface Step {
    void take() throws InterruptedException;
  }

  static final class Injected {
    final Step step = () -> Thread.sleep(1);
    final Map<Future<?>, Object> results = new ConcurrentHashMap<>();

    void computes(CompletableFuture<?> future) {
      results.computeIfAbsent(future, missing -> future.join());
    }

    synchronized void sends(StreamObserver<String> stream) {
      stream.onNext("");
    }

    synchronized void takesAStep() throws InterruptedException {
      step.take();
    }

    synchronized void completes(CompletableFuture<String> future) {
      future.complete("");
    }

    synchronized void locksInALambda(List<Lock> locks) {
      locks.forEach(Lock::lock);
    }

    void logs(Logger log, boolean isQuiet) {
      synchronized (this) {
        if (isQuiet) {
          return;
        }
        log.warn("after a branch has left the monitor");
      }
    }

    synchronized Future<?> schedules(ScheduledExecutorService timer) {
      return timer.schedule(() -> {}, 1, TimeUnit.SECONDS);
    }

    synchronized Thread leavesItToAnotherThread(Lock lock) {
      return new Thread(lock::lock);
    }

    void waitsAfterwards(List<Step> steps) throws InterruptedException {
      synchronized (this) {
        steps.add(step);
      }
      step.take();
    }
  }

  /** One path to a park for each method that has one inside a monitor. */
  private static Map<String, String> parksInMonitors(JavaClasses classes) throws IOException {
    List<byte[]> files = new ArrayList<>();
    for (JavaClass type : classes) {
      files.add(Files.readAllBytes(Path.of(type.getSource().orElseThrow().getUri())));
    }
    CallGraph graph = new CallGraph(files);
    Map<Method, String> paths = pathsToParks(graph);
    Map<String, String> found = new TreeMap<>();
    for (Method method : graph.methods()) {
      for (Call call : graph.callsOf(method).stream().filter(Call::isInMonitor).toList()) {
        graph.resolve(call.target()).stream()
            .filter(paths::containsKey)
            .map(target -> method + ":" + call.line() + " > " + paths.get(target))
            .forEach(path -> found.putIfAbsent(method.toString(), path));
      }
    }
    return found;
  }

  /* Searches backwards from the parks, so each path is a shortest one. */
  private static Map<Method, String> pathsToParks(CallGraph graph) {
    Map<Method, List<Method>> callers = new HashMap<>();
    for (Method caller : graph.methods()) {
      graph.callsOf(caller).stream()
          .flatMap(call -> graph.resolve(call.target()).stream())
          .forEach(called -> callers.computeIfAbsent(called, key -> new ArrayList<>()).add(caller));
    }
    Map<Method, String> paths = new HashMap<>();
    callers.keySet().stream()
        .filter(method -> PARKS.matcher(method.owner() + "." + method.name()).matches())
        .forEach(park -> paths.put(park, park.toString()));
    Deque<Method> next = new ArrayDeque<>(paths.keySet());
    for (Method called = next.poll(); called != null; called = next.poll()) {
      for (Method caller : callers.getOrDefault(called, List.of())) {
        if (!NOT_FOLLOWED.contains(caller.toString())
            && paths.putIfAbsent(caller, caller + " > " + paths.get(called)) == null) {
          next.add(caller);
        }
      }
    }
    return paths;
  }
}
