// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.history.Latin;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/**
 * Watches of a key that nobody writes until the end, one at each caller. They sleep through all
 * moves and faults. Each that has not ended with an error must then deliver the write.
 */
final class Sleepers implements Workload {

  private static final byte[] KEY = Latin.bytes("idle/key");
  private static final KeyRange WIDE = KeyRange.prefix(Latin.bytes("idle/"));
  private static final Duration PROGRESS = Duration.ofSeconds(2);

  private final Load load;
  private final Map<String, Sleeper> sleepers = new LinkedHashMap<>();

  Sleepers(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of("idle/", "idle/m", "idle0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    KeyRange range = load.random.nextBoolean() ? KeyRange.only(KEY) : WIDE;
    long now =
        session.call("readTimestamp", kv -> kv.readTimestamp(range, ReadOptions.linearizable()));
    Sleeper sleeper = new Sleeper(session, range);
    if (sleepers.putIfAbsent(session.name(), sleeper) == null) {
      try {
        ReplicatedKv kv = session.kv();
        (load.random.nextInt(3) > 0 ? kv.watch(range, now) : kv.watch(range, now, PROGRESS))
            .subscribe(sleeper);
      } catch (KvException e) {
        sleepers.remove(session.name());
      }
    }
  }

  @Override
  public void judge(Session session) {
    long written = session.call("put", kv -> kv.put(KEY, KEY)).timestamp();
    for (Sleeper sleeper : sleepers.values()) {
      sleeper.session.awaitFollower(
          "an idle watch", sleeper.range, () -> sleeper.seen >= written || sleeper.hasEnded);
      sleeper.cancel();
    }
    sleepers.clear();
  }

  private final class Sleeper implements Flow.Subscriber<CommitEvent> {
    private final Session session;
    private final KeyRange range;
    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private long seen;
    private boolean hasEnded;

    Sleeper(Session session, KeyRange range) {
      this.range = range;
      this.session = session;
    }

    void cancel() {
      session
          .process()
          .execute(() -> {
            var _ = subscription.thenAccept(Flow.Subscription::cancel);
          });
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription.complete(given);
      given.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(CommitEvent event) {
      seen = event.changes().isEmpty() ? seen : event.commitTs();
    }

    @Override
    public void onError(Throwable error) {
      hasEnded = true;
      load.kernel.count("load: idle watches that end");
    }

    @Override
    public void onComplete() {
      load.kernel.fail(new AssertionError("a watch has completed"));
    }
  }
}
