// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.Counter;
import io.kvorum.api.ForwardingKv;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tries each public method that returns a future, on each kind of store, also under a guard. */
@Timeout(300)
@Tag("slow")
@Tag("long")
@Simulated
class AsyncMethodsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Set<Class<?>> IMMUTABLE = Set.of(long.class, String.class, Duration.class);
  private static final KeyRange KEYS = KeyRange.prefix(bytes("m/"));

  @TempDir static Path folder;
  private static LocalCluster cluster;
  private static KvorumClient client;
  private static List<Method> methods;

  @BeforeAll
  static void start() {
    cluster = LocalCluster.start(folder, 1, StableLeader::patient);
    KvNode node = cluster.awaitLeader();
    for (String group : List.of("further", "left", "right")) {
      var _ = node.groups().add(group, cluster.group()).awaitLeader(PATIENCE);
    }
    node.groups().route(Routes.all("left").from(bytes("m/n"), "right"));
    client = KvorumClient.builder().seeds(cluster.address("n1")).requestTimeout(PATIENCE).start();
    methods =
        new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(location -> !location.contains("/internal/"))
                .importPackages("io.kvorum.api", "io.kvorum.raft")
                .stream()
                .map(JavaClass::reflect)
                .filter(type -> Modifier.isPublic(type.getModifiers()))
                .filter(type -> type != ForwardingKv.class) // each guarded store is one
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .filter(method ->
                    Future.class.isAssignableFrom(method.getReturnType())
                        || CompletionStage.class.isAssignableFrom(method.getReturnType()))
                .sorted(Comparator.comparing(Method::toString))
                .toList();
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  private static boolean isTried(Method method) {
    return Set.of(ReplicatedKv.class, KvMap.class).contains(method.getDeclaringClass());
  }

  @Test
  void theOtherTypesTakeNothingThatCanChange() {
    assertThat(methods).extracting(Method::getName).contains("addAsync", "lockAsync", "mergeAsync");
    assertThat(methods)
        .filteredOn(method -> !isTried(method))
        .allMatch(method -> IMMUTABLE.containsAll(List.of(method.getParameterTypes())));
  }

  private static Map<String, ReplicatedKv> stores() {
    KvNode node = cluster.node("n1");
    return new TreeMap<>(
        Map.of(
            "node", node.kv(),
            "further group", node.groups().get("further").kv(),
            "sharded store", node.groups().sharded(),
            "client", client.kv(),
            "further group of a client", client.kv("further"),
            "sharded store of a client", client.sharded()));
  }

  @Test
  void aBadArgumentOfComputeOrMergeFailsTheFuture() {
    KvMap<String, String> map = client.kv().map("m/", Codec.utf8(), Codec.utf8());
    String unpaired = String.valueOf(Character.MIN_HIGH_SURROGATE);
    assertThat(
            List.of(
                map.computeAsync(unpaired, (key, value) -> value),
                map.mergeAsync("k", unpaired, String::concat)))
        .allSatisfy(call ->
            assertThatThrownBy(call::join).hasCauseInstanceOf(InvalidArgumentException.class));
  }

  @TestFactory
  Stream<DynamicTest> everyCallEndsWhileAllCallbackThreadsWait() {
    return stores().entrySet().stream()
        .map(store -> dynamicTest(store.getKey(), () -> callWithoutThreads(store.getValue())));
  }

  private static void callWithoutThreads(ReplicatedKv kv) throws Exception {
    CompletableFuture<Boolean> release = new CompletableFuture<>();
    ReplicatedKv timed = kv.withTimeout(Duration.ofSeconds(20));
    try (Lease lease = Lease.open(timed, PATIENCE)) {
      holdCallbackThreads(kv, release);
      Map<String, CompletableFuture<?>> transactions = new TreeMap<>();
      for (Method method : methods) {
        for (boolean isGuarded : List.of(false, true)) {
          if (isGuarded && method.getName().equals("deletePrefixAsync")) {
            continue;
          }
          Call call = new Call(timed, isGuarded, method);
          call.reset();
          ReplicatedKv store = isGuarded ? timed.guardedBy(tx -> {}) : timed;
          CompletableFuture<?> end =
              call.start(method.getDeclaringClass() == Lease.class ? lease : call.target(store));
          if (call.mayRunABody()) {
            transactions.put(method + ", guarded " + isGuarded, end);
          } else {
            assertThat(end).as("%s", method).succeedsWithin(PATIENCE);
            assertThat(CompletableFuture.allOf(end)).as("%s", method).isDone();
          }
        }
      }
      transactions.forEach((name, end) -> {
        Throwable thrown = catchThrowable(() -> end.get(1, TimeUnit.MINUTES));
        assertThat(CompletableFuture.allOf(end)).as(name).isDone();
        if (thrown != null) {
          assertThat(thrown).as(name).hasCauseInstanceOf(UnavailableException.class);
        }
      });
    } finally {
      release.complete(true);
    }
  }

  private static void holdCallbackThreads(ReplicatedKv kv, CompletableFuture<Boolean> release)
      throws InterruptedException {
    CountDownLatch free = new CountDownLatch(CallThreads.MOST);
    for (int i = 0; i < CallThreads.MOST; i++) {
      var _ =
          kv.transactAsync(tx -> {
            free.countDown();
            return release.join();
          });
    }
    assertThat(free.await(1, TimeUnit.MINUTES)).as("all threads wait").isTrue();
  }

  /**
   * Each method is called twice on the same state. The second time, its arrays and lists are
   * overwritten as soon as it has returned. Both calls must give the same result and state.
   */
  @TestFactory
  Stream<DynamicTest> everyCallOwnsItsArguments() {
    List<DynamicTest> tests = new ArrayList<>();
    stores()
        .forEach((name, kv) -> {
          for (Method method : methods.stream().filter(AsyncMethodsTest::isTried).toList()) {
            for (boolean isGuarded : List.of(false, true)) {
              tests.add(
                  dynamicTest(
                      name + (isGuarded ? ", guarded: " : ": ") + method,
                      () ->
                          assertThat(new Call(kv, isGuarded, method).make(true))
                              .isEqualTo(new Call(kv, isGuarded, method).make(false))));
            }
          }
        });
    return tests.stream();
  }

  /** One call, with arguments that are made by the types of its parameters. */
  private static final class Call {

    private final ReplicatedKv kv;
    private final boolean isGuarded;
    private final Method method;
    private final List<Runnable> overwrites = new ArrayList<>();
    private int arrays;
    private int values;

    Call(ReplicatedKv kv, boolean isGuarded, Method method) {
      this.kv = kv;
      this.isGuarded = isGuarded;
      this.method = method;
    }

    /** A write of lists spans two groups of the sharded store. */
    boolean mayRunABody() {
      return isGuarded
          ? !method.getName().matches("(get|scan|reverse|read|outcome|lock).*")
          : method.getName().matches("(transact|compute|merge|replace|write)Async");
    }

    Object target(ReplicatedKv store) {
      Class<?> type = method.getDeclaringClass();
      return type == KvMap.class
          ? store.map("m/", Codec.bytes(), Letter.CODEC)
          : type == Counter.class ? store.counter("count") : store;
    }

    CompletableFuture<?> start(Object target) throws ReflectiveOperationException {
      return (CompletableFuture<?>)
          method.invoke(
              target, Stream.of(method.getGenericParameterTypes()).map(this::of).toArray());
    }

    void reset() {
      List<Mutation> reset = new ArrayList<>();
      kv.scan(KEYS, 100).forEach(entry -> reset.add(Mutation.delete(entry.key())));
      reset.add(Mutation.put(bytes("m/k"), bytes("old, in other bytes")));
      reset.add(Mutation.put(bytes("m/z"), bytes("old")));
      kv.write(reset);
    }

    /** Returns the result and the state afterwards. */
    String make(boolean overwrite) throws Exception {
      reset();

      // The guard holds a body back until the arguments are overwritten.
      CompletableFuture<Boolean> isOverwritten = new CompletableFuture<>();
      ReplicatedKv store = isGuarded ? kv.guardedBy(tx -> isOverwritten.join()) : kv;
      Future<?> end;
      try {
        end = start(target(store));
      } catch (InvocationTargetException e) {
        assertThat(e).hasCauseInstanceOf(UnsupportedOperationException.class);
        return "cannot be guarded";
      }
      if (overwrite) {
        overwrites.forEach(Runnable::run);
      }
      isOverwritten.complete(true);
      return show(end.get(1, TimeUnit.MINUTES)) + " leaves " + show(kv.scan(KEYS, 100));
    }

    private Object of(Type parameter) {
      return switch (parameter.getTypeName().replaceAll("[a-z.]+\\.|<\\?.*|<.*,.*", "")) {
        case "byte[]" -> array(arrays++ == 0 ? "m/k" : "new");
        case "K" -> array("k");
        case "V" -> letter(values++ == 0 ? 'o' : 'n');
        case "List<Mutation>" ->
            list(
                new Mutation.Put(array("m/a"), array("new"), 0), new Mutation.Delete(array("m/z")));
        case "List<Update>" -> list(Update.add(array("m/count"), 1));
        case "Update" -> Update.compareAndSet(array("m/z"), array("old"), array("new"));
        case "KeyRange" -> new KeyRange(array("m/a"), array("m/zz"));
        case "ReadOptions" -> ReadOptions.linearizable();
        case "RequestId" -> new RequestId(1, 1);
        case "Duration" -> Duration.ofHours(1);
        case "int", "long" -> 10;
        case "String" -> "guarded " + isGuarded;
        case "boolean" -> false;
        case "Function" -> (Function<Transaction, Boolean>) tx -> true;
        case "BiFunction" ->
            (BiFunction<Object, Object, Letter>)
                (one, other) -> new Letter((show(one) + show(other)).hashCode());
        default -> throw new AssertionError("add an argument of the type " + parameter);
      };
    }

    private byte[] array(String text) {
      byte[] array = bytes(text);
      overwrites.add(() -> array[array.length - 1] = '!');
      return array;
    }

    private Letter letter(char letter) {
      Letter value = new Letter(letter);
      overwrites.add(() -> value.bytes()[0] = '!');
      return value;
    }

    private List<Object> list(Object... elements) {
      List<Object> list = new ArrayList<>(List.of(elements));
      overwrites.add(list::clear);
      return list;
    }
  }

  /**
   * A value whose codec hands out the value's own array. Only its first byte counts, so a replace
   * finds other bytes, and goes on to compare the values in a transaction.
   */
  @SuppressWarnings("ArrayRecordComponent") // the array is the subject
  private record Letter(byte[] bytes) {

    static final Codec<Letter> CODEC = Codec.of(Letter::bytes, Letter::new);

    Letter(int letter) {
      this(new byte[] {(byte) letter});
    }

    @Override
    public boolean equals(Object o) {
      return o instanceof Letter other && bytes[0] == other.bytes[0];
    }

    @Override
    public int hashCode() {
      return bytes[0];
    }

    @Override
    public String toString() {
      return Arrays.toString(bytes);
    }
  }

  /* Without timestamps, which differ from call to call. */
  private static String show(@Nullable Object result) {
    return switch (result) {
      case byte[] bytes -> new String(bytes, UTF_8);
      case List<?> list -> list.stream().map(AsyncMethodsTest::show).toList().toString();
      case KeyValue entry -> show(entry.key()) + "=" + show(entry.value());
      case UpdateResult update -> update.isApplied() + " " + update.numbers();
      case null, default ->
          result instanceof Commit || result instanceof Long ? "done" : String.valueOf(result);
    };
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
