// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.Expect.bytes;
import static io.kvorum.testkit.contract.Expect.equal;
import static io.kvorum.testkit.contract.Expect.refused;
import static io.kvorum.testkit.contract.Expect.text;
import static io.kvorum.testkit.contract.Expect.that;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The promises about writes whose outcome is unknown. */
final class OutcomePromises {

  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(60);

  private static final int IN_DOUBT = 5;

  private OutcomePromises() {}

  static List<KvPromise> all() {
    return List.of(
        new KvPromise(
            "what became of a write in doubt is told, once and for all", OutcomePromises::told),
        new KvPromise("a write that never was is forgotten", OutcomePromises::unknown),
        new KvPromise("a text that is no request id is refused", OutcomePromises::invalid));
  }

  private static void told(List<ReplicatedKv> replicas, String prefix) {
    long end = System.nanoTime() + MAX_NANOS;
    int found = 0;
    for (int i = 0; found < IN_DOUBT; i++) {
      that(
          System.nanoTime() - end < 0,
          "no write with a timeout of a millisecond had an unknown outcome");
      String key = prefix + i;
      // With one millisecond left a write is not sent to another node, so a client needs two.
      Duration tooShort = Duration.ofMillis(1 + i / replicas.size() % 2);
      try {
        var _ = replicas.get(i % replicas.size()).withTimeout(tooShort).put(bytes(key), bytes("v"));
      } catch (OutcomeUnknownException e) {
        RequestId id =
            e.requestId().orElseThrow(() -> new AssertionError("the write has no request id", e));
        equal(id, RequestId.parse(id.toString()), "the id, printed and read");
        told(replicas, key, id);
        found++;
      } catch (UnavailableException e) {
        // Never proposed: that must be true as well.
        equal(null, text(replicas.get(0).get(bytes(key))), "a write that was never proposed");
      }
    }
  }

  private static void told(List<ReplicatedKv> replicas, String key, RequestId id) {
    RequestOutcome first = replicas.get(0).outcomeOf(id);
    for (ReplicatedKv kv : replicas) {
      equal(first, kv.outcomeOf(id), "outcomeOf");
      equal(first, Blocking.join(kv.outcomeOfAsync(id)), "outcomeOfAsync");
      if (first instanceof RequestOutcome.Committed committed) {
        long ts = committed.commit().timestamp();
        equal("v", text(kv.get(bytes(key))), "a committed write");
        equal("v", text(kv.get(bytes(key), ReadOptions.at(ts))), "at its commit");
        equal(null, text(kv.get(bytes(key), ReadOptions.at(ts - 1))), "before its commit");
      } else {
        equal(new RequestOutcome.NeverApplied(), first, "the outcome of a put");
        equal(null, text(kv.get(bytes(key))), "a write that was never applied");
      }
    }
  }

  private static void unknown(List<ReplicatedKv> replicas, String prefix) {
    Commit commit = replicas.get(0).put(bytes(prefix), bytes("v"));
    // Another group may have opened a session at that timestamp, but not so many ticks after it.
    long session = commit.timestamp() + 30_000;
    for (ReplicatedKv kv : replicas) {
      equal(
          new RequestOutcome.Forgotten(),
          kv.outcomeOf(new RequestId(session, 1)),
          "a session that never was");
    }
  }

  private static void invalid(List<ReplicatedKv> replicas, String prefix) {
    for (String text : List.of("", "7", "-", "7-", "-7", "7-0", "-7-1", "07-1", "7-+1", "7-1 ")) {
      refused(InvalidArgumentException.class, text, () -> RequestId.parse(text));
    }
    refused(InvalidArgumentException.class, "session -1", () -> new RequestId(-1, 1));
    refused(InvalidArgumentException.class, "sequence 0", () -> new RequestId(1, 0));
  }
}
