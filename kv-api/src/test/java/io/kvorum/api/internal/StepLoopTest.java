// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The loop on a scripted store, whose timeout is ten seconds of a manual clock. */
class StepLoopTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Commit COMMIT = new Commit(1, new LogPosition(1, 1));
  private final OutcomeUnknownException noAnswer =
      new OutcomeUnknownException("no answer", new RequestId(1, 1), null);
  private final OverloadedException overloaded =
      new OverloadedException("busy", Duration.ofNanos(1));

  private final Deque<Runnable> commits = new ArrayDeque<>();
  private final Deque<Supplier<RequestOutcome>> outcomes = new ArrayDeque<>();
  private final List<Integer> runs = new ArrayList<>();
  private final List<Integer> steps = new ArrayList<>();
  private int largestWithoutConflict = Integer.MAX_VALUE;
  private long bytesOfItem = 1;
  private IntConsumer work = item -> {};
  private Consumer<Commit> listener = commit -> {};
  private long now;

  private final ReplicatedKv kv =
      proxy(
          ReplicatedKv.class,
          (self, method, arguments) ->
              switch (method.getName()) {
                case "transact" -> transact(arguments[0]);
                case "outcomeOf" -> outcomes.remove().get();
                case "internals" ->
                    proxy(
                        StoreInternals.class,
                        (node, asked, none) ->
                            asked.getName().equals("callTimeout") ? Duration.ofSeconds(10) : false);
                default -> self;
              });
  private final StepLoop loop = new StepLoop(kv, "the test", 100, 1_000, () -> now);

  @Test
  void aStepEndsAtItsItemsOrBytes() {
    run(250);
    bytesOfItem = 400;
    run(7);
    bytesOfItem = 5_000;
    run(2);
    assertThat(steps).containsExactly(100, 100, 50, 3, 3, 1, 1, 1);
  }

  /** Otherwise a step whose result holds its transaction would keep all earlier steps. */
  @Test
  void aTransactionDoesNotHoldWhatItsBodyHasCaptured() {
    WeakReference<int[]> captured = commitCapturing(new int[] {1});
    for (int i = 0; i < 10 && captured.get() != null; i++) {
      System.gc();
    }
    assertThat(captured.get()).isNull();
    listener.accept(COMMIT);
    assertThat(loop.lastCommitTs()).isEqualTo(COMMIT.timestamp());
  }

  private WeakReference<int[]> commitCapturing(int[] earlierResult) {
    int _ = loop.commit((tx, step) -> earlierResult[0]);
    return new WeakReference<>(earlierResult);
  }

  @Test
  void slowItemsGetSmallerSteps() {
    work = item -> now += SECOND / 8;
    run(125);
    assertThat(steps).containsExactly(100, 10, 10, 5);
  }

  @Test
  void aStepThatAdmitsItemsSinglyEndsInItsTime() {
    int admitted =
        loop.commit((tx, step) -> {
          int count = 0;
          for (; step.admit(); count++) {
            now += SECOND / 4;
          }
          return count;
        });
    assertThat(admitted).isEqualTo(5);
  }

  @Test
  void aStepShrinksWithinItsTransactionAndGrowsAgain() {
    largestWithoutConflict = 2;
    run(100, 1);
    assertThat(runs).containsExactly(100, 100, 25, 6, 1);
    largestWithoutConflict = Integer.MAX_VALUE;
    run(226);
    assertThat(steps).containsExactly(1, 2, 4, 8, 16, 32, 64, 100);
  }

  @Test
  void theItemsBeforeARefusedOneCommit() {
    RuntimeException refusal = new InvalidArgumentException("too long");
    work = item -> failIf(item == 37, refusal);
    assertThatThrownBy(() -> run(100)).isSameAs(refusal);
    assertThat(steps.stream().mapToInt(size -> size).sum()).isEqualTo(37);
  }

  @Test
  void anotherFailureHalvesAStepOnlyIfItIsNamed() {
    RuntimeException failure = new IllegalStateException();
    work = item -> failIf(item == 50, failure);
    assertThatThrownBy(() -> run(100)).isSameAs(failure);
    assertThat(steps).isEmpty();
    loop.halvingAfter(failure::equals);
    assertThatThrownBy(() -> run(100)).isSameAs(failure);
    assertThat(steps).containsExactly(50);
  }

  @Test
  void anEarlyFailureIsRepeatedButATimeoutIsNot() {
    failCommit(overloaded, 0);
    run(100);
    assertThat(steps).containsExactly(25, 50, 25);
    RuntimeException down = new UnavailableException("no leader", null);
    failCommit(down, 10);
    assertThatThrownBy(() -> run(1)).isSameAs(down);
    failCommit(noAnswer, 10);
    assertThatThrownBy(() -> run(1)).isSameAs(noAnswer);
  }

  @Test
  void resumableWorkOutlastsFiveTimeoutsInARow() {
    loop.resumable();
    RuntimeException conflict = new WriteConflictException(ConflictKind.READ, new byte[1]);
    IntStream.range(0, 5).forEach(i -> failCommit(conflict, 10));
    run(1);
    IntStream.range(0, 6).forEach(i -> failCommit(conflict, 10));
    assertThatThrownBy(() -> run(1)).isSameAs(conflict);
  }

  @Test
  void aStepWithAnUnknownOutcomeIsRepeatedOnlyIfItHasNotCommitted() {
    failCommit(noAnswer, 0);
    outcomes.add(() -> new RequestOutcome.Committed(COMMIT));
    run(3);
    assertThat(runs).containsExactly(3);
    assertThat(loop.lastCommitTs()).isEqualTo(COMMIT.timestamp());
    failCommit(noAnswer, 0);
    outcomes.add(RequestOutcome.NeverApplied::new);
    run(4);
    assertThat(runs).containsExactly(3, 4, 4);
    assertThat(steps).containsExactly(3, 4);
  }

  @Test
  void aForgottenOutcomeEndsWorkThatIsNotResumable() {
    failCommit(noAnswer, 0);
    outcomes.add(RequestOutcome.Forgotten::new);
    assertThatThrownBy(() -> run(3)).isSameAs(noAnswer);
    loop.resumable();
    failCommit(noAnswer, 0);
    outcomes.add(RequestOutcome.Forgotten::new);
    run(3);
    assertThat(steps).containsExactly(3);
  }

  @Test
  void anOutcomeThatCannotBeAskedForStaysUnknown() {
    RuntimeException unknown = new OutcomeUnknownException("lost", new RequestId(1, 2), null);
    failCommit(unknown, 0);
    outcomes.add(() -> {
      now += 10 * SECOND;
      throw new UnavailableException("no leader", null);
    });
    assertThatThrownBy(() -> run(3)).isSameAs(unknown);
    assertThat(runs).containsExactly(3);
  }

  @Test
  void theFailureOfAListenerRepeatsNothing() {
    commits.add(() -> {
      listener.accept(COMMIT);
      throw overloaded;
    });
    assertThatThrownBy(() -> run(3)).isSameAs(overloaded);
    assertThat(runs).containsExactly(3);
  }

  @Test
  void anInterruptEndsTheWorkBetweenSteps() {
    commits.add(() -> Thread.currentThread().interrupt());
    assertThatThrownBy(() -> run(200)).isInstanceOf(UnavailableException.class);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(steps).containsExactly(100);
  }

  @Test
  void aReadIsRepeated() {
    int[] reads = {0};
    loop.read(() -> {
      failIf(++reads[0] < 3, overloaded);
      return true;
    });
    assertThat(reads[0]).isEqualTo(3);
  }

  private void run(int items) {
    run(items, items);
  }

  private void run(int items, int until) {
    List<Integer> all = IntStream.range(0, items).boxed().toList();
    for (int done = 0; done < until; ) {
      List<Integer> rest = all.subList(done, items);
      int size =
          loop.commit((tx, step) -> {
            List<Integer> admitted = step.admit(rest, item -> bytesOfItem);
            runs.add(admitted.size());
            admitted.forEach(work::accept);
            return admitted.size();
          });
      steps.add(size);
      done += size;
    }
  }

  @SuppressWarnings("unchecked")
  private Object transact(Object body) {
    Transaction tx =
        proxy(
            Transaction.class,
            (self, method, arguments) -> {
              if (method.getName().equals("internals")) {
                return proxy(
                    TransactionInternals.class,
                    (own, asked, none) -> asked.getName().equals("listenerCount") ? 1 : null);
              }
              listener = (Consumer<Commit>) arguments[0];
              return null;
            });
    Object result;
    do {
      result = ((Function<Transaction, Object>) body).apply(tx);
    } while ((int) result > largestWithoutConflict);
    if (!commits.isEmpty()) {
      commits.remove().run();
    }
    return result;
  }

  private void failCommit(RuntimeException failure, int afterSeconds) {
    commits.add(() -> {
      now += afterSeconds * SECOND;
      throw failure;
    });
  }

  private static void failIf(boolean condition, RuntimeException failure) {
    if (condition) {
      throw failure;
    }
  }

  private static <T> T proxy(Class<T> type, InvocationHandler calls) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }
}
