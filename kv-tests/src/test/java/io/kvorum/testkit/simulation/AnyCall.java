// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.testkit.history.BasicKv;
import io.kvorum.testkit.history.ScriptedTransaction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Writes and reads through any of the calls that have the same meaning. */
record AnyCall(Session session, Random random) implements BasicKv {

  private static final int ALL = 1_000;

  @Override
  public Commit write(List<Mutation> mutations) {
    return resolved(() -> writeOnce(mutations));
  }

  private Commit writeOnce(List<Mutation> mutations) {
    boolean waits = random.nextBoolean();
    if (mutations.size() > 1 || random.nextInt(4) == 0) {
      return waits
          ? session.call("write", kv -> kv.write(mutations))
          : session.await("writeAsync", kv -> kv.writeAsync(mutations));
    }
    byte[] key = mutations.get(0).key();
    if (mutations.get(0) instanceof Mutation.Put put) {
      return waits
          ? session.call("put", kv -> kv.put(key, put.value()))
          : session.await("putAsync", kv -> kv.putAsync(key, put.value()));
    }
    return waits
        ? session.call("delete", kv -> kv.delete(key))
        : session.await("deleteAsync", kv -> kv.deleteAsync(key));
  }

  @Override
  public Commit deletePrefix(byte[] prefix) {
    return resolved(() ->
        random.nextBoolean()
            ? session.call("deletePrefix", kv -> kv.deletePrefix(prefix))
            : session.await("deletePrefixAsync", kv -> kv.deletePrefixAsync(prefix)));
  }

  /** Often asks for the outcome of a write in doubt. The history then judges that answer. */
  private Commit resolved(Supplier<Commit> write) {
    try {
      return write.get();
    } catch (OutcomeUnknownException doubt) {
      RequestOutcome outcome =
          doubt.requestId().filter(id -> random.nextBoolean()).map(this::outcomeOf).orElse(null);
      if (outcome instanceof RequestOutcome.Committed committed) {
        return committed.commit();
      } else if (outcome == null || outcome instanceof RequestOutcome.Forgotten) {
        throw doubt;
      }
      throw new UnavailableException("the outcome is " + outcome, doubt);
    }
  }

  private @Nullable RequestOutcome outcomeOf(RequestId id) {
    try {
      return random.nextBoolean()
          ? session.call("outcomeOf", kv -> kv.outcomeOf(id))
          : session.await("outcomeOfAsync", kv -> kv.outcomeOfAsync(id));
    } catch (KvException e) {
      return null; // the write stays in doubt
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions asked) {
    ReadOptions options = perhapsUnnamed(asked);
    return switch (random.nextInt(4)) {
      case 0 -> session.await("getAsync", kv -> kv.getAsync(key, options));
      case 1 -> getAll(List.of(key), options).stream().map(KeyValue::value).findAny().orElse(null);
      default -> session.call("get", kv -> kv.get(key, options));
    };
  }

  List<KeyValue> getAll(List<byte[]> keys, ReadOptions asked) {
    ReadOptions options = perhapsUnnamed(asked);
    return session.call("getAll", kv -> kv.getAll(keys, options));
  }

  /** A read without options promises the same as a linearizable one, but may be local. */
  private ReadOptions perhapsUnnamed(ReadOptions options) {
    return options instanceof ReadOptions.Linearizable && random.nextInt(4) > 0
        ? DefaultRead.OPTIONS
        : options;
  }

  /** All entries of a short range. */
  List<KeyValue> scan(KeyRange range) {
    return scan(range, ALL, ReadOptions.linearizable());
  }

  @Override
  public List<KeyValue> scan(KeyRange range, int limit, ReadOptions options) {
    boolean reverse = random.nextInt(3) == 0;
    List<KeyValue> found =
        new ArrayList<>(walk(range, reverse, reverse ? ALL : limit, perhapsUnnamed(options)));
    if (reverse) {
      Collections.reverse(found);
    }
    return found.subList(0, Math.min(limit, found.size()));
  }

  /** At least the first entries up to the limit. */
  private List<KeyValue> walk(KeyRange range, boolean reverse, int limit, ReadOptions options) {
    return switch (random.nextInt(5)) {
      case 0 -> cursor(range, reverse, options);
      case 1 -> walk(range, reverse, limit, ReadOptions.at(readTimestamp(range, options)), true);
      default -> walk(range, reverse, limit, options, random.nextBoolean());
    };
  }

  private List<KeyValue> walk(
      KeyRange range, boolean reverse, int limit, ReadOptions options, boolean waits) {
    if (reverse) {
      return waits
          ? session.call("reverseScan", kv -> kv.reverseScan(range, limit, options))
          : session.await("reverseScanAsync", kv -> kv.reverseScanAsync(range, limit, options));
    }
    return waits
        ? session.call("scan", kv -> kv.scan(range, limit, options))
        : session.await("scanAsync", kv -> kv.scanAsync(range, limit, options));
  }

  long readTimestamp(KeyRange range, ReadOptions options) {
    return switch (random.nextInt(4)) {
      case 0 -> session.call("readTimestamp", kv -> kv.readTimestamp(options));
      case 1 -> session.await("readTimestampAsync", kv -> kv.readTimestampAsync(range, options));
      default -> session.call("readTimestamp of a range", kv -> kv.readTimestamp(range, options));
    };
  }

  /** All items of a listing, read in pages of the given sizes. */
  static <T> List<T> pagesOf(KvListing<T> listing, IntSupplier size) {
    List<T> found = new ArrayList<>();
    String token = null;
    do {
      KvPage<T> page = listing.page(token, size.getAsInt());
      found.addAll(page.items());
      token = page.next();
    } while (token != null);
    return found;
  }

  private List<KeyValue> cursor(KeyRange range, boolean reverse, ReadOptions options) {
    MvccCursor opened = session.call("openCursor", kv -> kv.openCursor(range, reverse, options));
    return session.guarded(
        "cursor",
        () -> {
          List<KeyValue> found = new ArrayList<>();
          // A user's cursor throws IllegalStateException when its replica stops.
          try (MvccCursor cursor = CallCursor.of(opened)) {
            while (cursor.next()) {
              found.add(new KeyValue(cursor.key(), cursor.value()));
            }
          }
          return found;
        });
  }

  @Override
  public ScriptedTransaction.Run transact(ScriptedTransaction transaction) {
    session.meetPlainWrites();
    return session.call("transact", transaction::on);
  }
}
