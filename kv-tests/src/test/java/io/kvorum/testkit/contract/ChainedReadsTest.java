// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.inThread;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.KvorumTest;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The commit checks the reads of the stages that depend on a future of its body. */
@KvorumTest
final class ChainedReadsTest {

  private ReplicatedKv kv;
  private KvMap<String, String> cards;
  private KvMap<String, String> accounts;

  @BeforeEach
  void open(ReplicatedKv store) {
    kv = store;
    cards = kv.map("cards/", Codec.utf8(), Codec.utf8());
    accounts = kv.map("accounts/", Codec.utf8(), Codec.utf8());
    cards.put("visa", "ann");
  }

  private CompletableFuture<String> owner() {
    return cards.getAsync("visa").thenApply(String::valueOf);
  }

  /* A future of another library, whose thread runs the stages that are added before it ends. */
  private static <T extends @Nullable Object> CompletableFuture<T> afterForeign(
      Function<CompletableFuture<String>, CompletableFuture<T>> stages) {
    CompletableFuture<String> foreign = new CompletableFuture<>();
    CompletableFuture<T> last = stages.apply(foreign);
    inThread(() -> foreign.complete("ann")).join();
    return last;
  }

  /* The state that the committed run has read, if the account is frozen during the first run. */
  private String stateAtTheCommit(Supplier<CompletableFuture<?>> read) {
    accounts.put("ann", "open");
    AtomicInteger runs = new AtomicInteger();
    return kv.transact(tx -> {
      String state = String.valueOf(read.get().join());
      if (runs.getAndIncrement() == 0) {
        inThread(() -> accounts.put("ann", "frozen")).join();
      }
      cards.in(tx).put("paid", state);
      return state;
    });
  }

  @Test
  void whicheverThreadRunsTheStage() {
    Map<String, Supplier<CompletableFuture<?>>> chains =
        Map.of(
            "callback", () -> owner().thenCompose(accounts::getAsync),
            "twice",
                () -> owner().thenCompose(cards::getAsync).thenApply(none -> accounts.get("ann")),
            "pool", () -> owner().thenComposeAsync(accounts::getAsync),
            "executor",
                () -> owner().thenApplyAsync(accounts::get, stage -> inThread(stage).join()),
            "listing",
                () ->
                    owner()
                        .thenApplyAsync(any -> accounts.entries().map(Map.Entry::getValue).first()),
            "composed",
                () ->
                    afterForeign(
                        other -> owner().thenCompose(any -> other).thenApply(accounts::get)),
            "combined",
                () ->
                    afterForeign(
                        other -> owner().thenCombine(other, (ann, same) -> accounts.get(ann))));
    chains.forEach((name, chain) -> {
      for (int round = 0; round < 20; round++) {
        assertThat(stateAtTheCommit(chain)).as(name).isEqualTo("frozen");
      }
    });
  }

  @Test
  void aStageIsRefusedAKeyThatTheBodyHasWrittenUntilTheBodyEnds() {
    CompletableFuture<String> ended = new CompletableFuture<>();
    CompletableFuture<?> late =
        kv.transact(tx -> {
          accounts.in(tx).put("ann", "open");
          Throwable refusal = owner().thenApplyAsync(accounts::get).handle((state, e) -> e).join();
          assertThat(refusal).cause().isInstanceOf(IllegalStateException.class);
          return owner().thenCompose(any -> ended).thenApply(accounts::get);
        });
    ended.complete("ann");
    assertThat(late.join()).isEqualTo("open");
  }

  @Test
  void aFutureFromBeforeTheBodyIsNotItsOwn() {
    CompletableFuture<String> early = owner();
    assertThat(
            stateAtTheCommit(
                () -> early.thenApplyAsync(accounts::get, stage -> inThread(stage).join())))
        .isEqualTo("open");
  }
}
