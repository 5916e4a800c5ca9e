// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.Transaction;
import io.kvorum.api.TransactionMap;
import io.kvorum.api.Update;
import io.kvorum.api.lock.Lease;
import java.io.IOException;
import java.io.InputStream;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/**
 * What the stores of nodes and clients refuse, with which exception, and that nothing changes then.
 * The contract demands less, because other implementations use it.
 */
public final class Refusals {

  private static final Duration LIFE = Duration.ofMinutes(1);

  private final ReplicatedKv kv;
  private final String prefix;
  private final byte[] key;
  private final KeyRange range;
  private final KvMap<String, String> map;
  private final EveryMethod everyMethod;

  private Refusals(ReplicatedKv kv, String prefix) {
    this.kv = kv;
    this.prefix = prefix;
    key = bytes(prefix + "k");
    range = KeyRange.prefix(bytes(prefix));
    map = kv.map(prefix, Codec.utf8(), Codec.utf8());
    everyMethod =
        new EveryMethod(
            prefix,
            key,
            range,
            Set.of(),
            List.of(Mutation.put(key, key)),
            Update.add(key, 1),
            ReadOptions.linearizable(),
            new RequestId(1, 1),
            Codec.utf8(),
            LIFE,
            InputStream.nullInputStream(),
            1,
            1L,
            true,
            kv,
            map);
  }

  public static List<KvPromise> promises() {
    return List.of(
        promise("null is refused", Refusals::nulls),
        promise("keys and numbers are taken up to their limits", Refusals::limits),
        promise("what has ended refuses its use", Refusals::ended),
        promise("bad bounds and tokens of a listing are refused", Refusals::listings));
  }

  private static KvPromise promise(String words, Consumer<Refusals> check) {
    return new KvPromise(
        words,
        (replicas, prefix) -> {
          Refusals refusals = new Refusals(replicas.get(0), prefix);
          check.accept(refusals);
          assertThat(replicas.get(0).scan(refusals.range, 1)).as("what was refused").isEmpty();
        });
  }

  private static void bad(ThrowingCallable... calls) {
    each(InvalidArgumentException.class, calls);
  }

  private static void each(Class<? extends Exception> refusal, ThrowingCallable... calls) {
    for (int i = 0; i < calls.length; i++) {
      assertThatThrownBy(calls[i], "call %d", i + 1).isInstanceOf(refusal);
    }
  }

  private void inBody(Consumer<Transaction> body) {
    kv.transact(tx -> {
      body.accept(tx);
      return true;
    });
  }

  private void nulls() {
    Stream.of(KeyRange.class, Update.class, ReadOptions.class, Codec.class)
        .forEach(type -> everyMethod.refusesNull(type, null));
    everyMethod.refusesNull(ReplicatedKv.class, kv);
    everyMethod.refusesNull(KvMap.class, map);
    everyMethod.refusesNull(KvListing.class, map.entries());
    everyMethod.refusesNull(Counter.class, kv.counter(prefix));
    inBody(tx -> {
      everyMethod.refusesNull(Transaction.class, tx);
      everyMethod.refusesNull(TransactionMap.class, map.in(tx));
    });
    try (Lease lease = Lease.open(kv, LIFE);
        KvMirror<String, String> mirror = map.mirror(1, LIFE)) {
      everyMethod.refusesNull(Lease.class, lease);
      everyMethod.refusesNull(KvMirror.class, mirror);
    }
  }

  private void limits() {
    byte[] longest = Arrays.copyOf(key, MvccStore.MAX_KEY_BYTES);
    byte[] tooLong = Arrays.copyOf(key, MvccStore.MAX_KEY_BYTES + 1);
    byte[] empty = {};
    bad(
        () -> kv.put(tooLong, key),
        () -> kv.get(tooLong),
        () -> kv.getAll(List.of(key, tooLong)),
        () -> kv.delete(tooLong),
        () -> kv.deletePrefix(tooLong),
        () -> kv.update(Update.add(tooLong, 1)),
        () -> kv.update(Update.add(empty, 1)),
        () -> kv.write(List.of(), List.of()),
        () -> kv.write(List.of(Mutation.delete(empty)), List.of(Update.add(key, 1))),
        () -> kv.write(List.of(Mutation.put(key, key, -1))),
        () -> kv.get(key, ReadOptions.at(-1)),
        () -> kv.sequence(prefix, 0),
        () -> kv.counter(""),
        () -> kv.map("", Codec.utf8(), Codec.utf8()),
        () -> map.mirror(0, LIFE),
        () -> Update.compareAndDelete(key, key).withTimeToLive(LIFE),
        () -> Update.compareAndSet(key, key, key).withTimeToLiveIfAbsent(LIFE));
    inBody(tx -> {
      for (byte[] wrong : List.of(tooLong, empty)) {
        bad(
            () -> tx.put(wrong, key),
            () -> tx.put(wrong, key, LIFE),
            () -> tx.delete(wrong),
            () -> tx.copy(key, wrong));
      }
      bad(
          () -> tx.get(tooLong),
          () -> tx.getAll(List.of(tooLong)),
          () -> tx.expireAt(tooLong),
          () -> tx.copy(tooLong, key),
          () -> tx.put(key, key, -1),
          () -> tx.put(key, key, Duration.ZERO));
      assertThat(tx.get(empty)).isNull();
      assertThat(tx.scan(range, 0)).isEmpty();
    });
    assertThat(kv.get(longest)).isNull();
    assertThat(Update.add(longest, 1).key()).hasSize(longest.length);
    kv.update(Update.add(key, Long.MAX_VALUE));
    bad(() -> kv.update(Update.add(key, 1)), () -> inBody(tx -> tx.update(Update.add(key, 1))));
    kv.put(key, empty);
    bad(() -> kv.update(Update.max(key, 1)));
    kv.delete(key);
    leaseLimits();
  }

  private void leaseLimits() {
    Lease.open(kv, Lease.SHORTEST).close();
    try (Lease lease = Lease.open(kv, Lease.LONGEST)) {
      bad(
          () -> lease.tryPermit(prefix, 0),
          () -> lease.tryPermit(prefix, Lease.MOST_PERMITS + 1),
          () -> lease.lock(prefix, Duration.ofNanos(-1)),
          () -> lease.lock(prefix, Duration.ofDays(367)),
          () -> lease.tryLock("x".repeat(MvccStore.MAX_KEY_BYTES)),
          () -> lease.register(map, "x".repeat(MvccStore.MAX_KEY_BYTES), ""));
    }
  }

  private void ended() {
    everyMethod.refusesUse(Transaction.class, kv.transact(tx -> tx));
    each(
        IllegalStateException.class,
        () ->
            inBody(tx -> {
              tx.put(key, key);
              EveryStore.inThread(() -> tx.delete(key)).exceptionally(refused -> null).join();
            }));
    kv.put(key, key);
    MvccCursor cursor = kv.openCursor(range);
    each(IllegalStateException.class, cursor::key);
    cursor.close();
    each(IllegalStateException.class, cursor::next);
    LargeValue value = Objects.requireNonNull(kv.openStream(key));
    value.close();
    each(IOException.class, value::read, value::readAllBytes);
    kv.delete(key);
    Lease lease = Lease.open(kv, LIFE);
    lease.close();
    each(
        IllegalStateException.class,
        () -> lease.tryLock(prefix),
        () -> lease.register(map, "k", ""),
        () -> lease.runAsLeader(prefix, "", LIFE, held -> {}));
  }

  private void listings() {
    KvListing<String> keys = map.keys();
    map.putAll(Map.of("a", "", "b", ""));
    String token = Objects.requireNonNull(keys.page(null, 1).next());
    assertThat(keys.page(token, Integer.MAX_VALUE).items()).containsExactly("b");
    assertThat(keys.page("", 1).items()).containsExactly("a");
    bad(
        () -> keys.page(null, 0),
        () -> keys.reverse().page(token, 1),
        () -> keys.under("a/").page(token, 1),
        () -> keys.page(token.substring(1), 1),
        () -> keys.page("?", 1),
        keys::under,
        keys::from,
        keys::to,
        () -> keys.from("a", "b"),
        () -> keys.from(1),
        () -> keys.to(DayOfWeek.MONDAY),
        () -> keys.from("a").under("a"),
        () -> kv.map(prefix, Codec.int64(), Codec.utf8()).keys().under(1L));
    map.clear();
  }
}
