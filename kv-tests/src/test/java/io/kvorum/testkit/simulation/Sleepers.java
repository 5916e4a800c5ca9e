// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Load.MILLI;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.testkit.history.Latin;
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
  private static final long WAKING_NANOS = 30 * SECOND;

  private final Load load;
  private final Map<String, Sleeper> sleepers = new LinkedHashMap<>();

  Sleepers(Load load) {
    this.load = load;
  }

  @Override
  public List<String> borders() {
    return List.of("idle/", "idle0");
  }

  @Override
  public boolean isBrief() {
    return false;
  }

  @Override
  public void act(Session session) {
    KeyRange range = KeyRange.only(KEY);
    long now =
        session.call("readTimestamp", kv -> kv.readTimestamp(range, ReadOptions.linearizable()));
    Sleeper sleeper = new Sleeper(session);
    if (sleepers.putIfAbsent(session.name(), sleeper) == null) {
      try {
        session.kv().watch(range, now).subscribe(sleeper);
      } catch (KvException e) {
        sleepers.remove(session.name());
      }
    }
  }

  @Override
  public void judge(Session session) {
    long written = session.call("put", kv -> kv.put(KEY, KEY)).timestamp();
    long end = load.kernel.nanos() + WAKING_NANOS;
    for (Sleeper sleeper : sleepers.values()) {
      while (load.isDataKept() && sleeper.awaits(written) && sleeper.canRead()) {
        load.check(
            load.kernel.nanos() < end,
            () -> "an idle watch at " + sleeper.session.name() + " misses a write");
        load.kernel.sleep(200 * MILLI);
      }
      sleeper.cancel();
    }
    sleepers.clear();
  }

  private final class Sleeper implements Flow.Subscriber<CommitEvent> {
    private final Session session;
    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private long seen;
    private boolean hasEnded;

    Sleeper(Session session) {
      this.session = session;
    }

    boolean awaits(long ts) {
      return seen < ts && !hasEnded && !session.isGone();
    }

    /* One node may be cut off for good. */
    boolean canRead() {
      return session
          .process()
          .spawn("load", () -> session.kv().exists(KEY))
          .exceptionally(failed -> false)
          .join();
    }

    void cancel() {
      session
          .process()
          .execute(
              () -> {
                var unused = subscription.thenAccept(Flow.Subscription::cancel);
              });
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription.complete(given);
      given.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(CommitEvent event) {
      seen = event.commitTs();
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
