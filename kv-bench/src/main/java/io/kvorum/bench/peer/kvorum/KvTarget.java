// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.kvorum;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.bench.cold.Archive;
import io.kvorum.bench.cold.KvorumArchive;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.Entry;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.driver.Versions;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.tatp.KvorumRegister;
import io.kvorum.bench.tatp.Register;
import io.kvorum.bench.tpcc.Database;
import io.kvorum.bench.tpcc.KvorumDatabase;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Kvorum, called through its public interface. */
abstract class KvTarget implements Target {

  private static final Duration LEASE = Duration.ofSeconds(10);
  private static final Duration LOCK_WAIT = Duration.ofMinutes(1);

  /* For calls that block: the release of a lock, a lookup and a transfer. */
  private final ExecutorService holders = Executors.newCachedThreadPool();
  private final LongAdder runs = new LongAdder();
  private @Nullable Lease lease; // guarded by this
  private @Nullable RecordLoads records; // guarded by this

  /** The store of the replica that receives the requests. */
  protected abstract ReplicatedKv kv();

  /** The measured software, for the reader of a report. */
  protected static String version() {
    String jar = KvorumReplica.jar(); // that of an earlier release, or none in a source tree
    return (jar.endsWith(".jar") ? jar.replaceAll("kv-raft-|[.]jar", "") : Versions.of("kvorum"))
        + ", Ratis "
        + Versions.of("ratis")
        + ", RocksDB "
        + Versions.of("rocksdb");
  }

  @Override
  public Set<Access> offers() {
    return EnumSet.allOf(Access.class);
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return kv().putAsync(key, value);
  }

  @Override
  public CompletableFuture<?> batch(List<Entry> entries) {
    return kv().writeAsync(
            entries.stream().map(entry -> Mutation.put(entry.key(), entry.value())).toList());
  }

  @Override
  public CompletableFuture<?> compareAndSet(List<byte[]> keys, byte[] value) {
    return kv().transactAsync(transaction -> {
      runs.increment();
      for (byte[] key : keys) {
        transaction.get(key);
      }
      for (byte[] key : keys) {
        transaction.put(key, value);
      }
      return value;
    });
  }

  @Override
  public CompletableFuture<?> add(String counter) {
    return kv().counter(counter).addAsync(1);
  }

  @Override
  public CompletableFuture<?> merge(String key) {
    KvMap<String, Long> numbers = kv().map("merged/", Codec.utf8(), Codec.int64());
    return kv().transactAsync(transaction -> {
      runs.increment();
      return numbers.in(transaction).merge(key, 1L, Long::sum);
    });
  }

  @Override
  public CompletableFuture<?> transfer(long from, long to, int waitMillis) {
    KvMap<Long, Long> accounts = kv().map("accounts/", Codec.int64(), Codec.int64());
    Function<Transaction, ?> body =
        transaction -> {
          runs.increment();
          accounts.in(transaction).merge(from, -1L, Long::sum);
          accounts.in(transaction).merge(to, 1L, Long::sum);
          LockSupport.parkNanos(waitMillis * 1_000_000L);
          return null;
        };
    return CompletableFuture.runAsync(() -> kv().transact(body), holders);
  }

  @Override
  public long runs() {
    return runs.sum();
  }

  @Override
  public CompletableFuture<?> lockAndRelease(String name) {
    return lease().lockAsync(name, LOCK_WAIT).thenAcceptAsync(HeldLock::close, holders);
  }

  @Override
  public void fill(Workload workload, int count) {
    if (workload.isJobs()) {
      records().fillQueue(count);
    } else {
      records().fillTable(count);
    }
  }

  @Override
  public CompletableFuture<?> insertRow() {
    return records().insert();
  }

  @Override
  public CompletableFuture<?> lookUpRow(int row) {
    return CompletableFuture.supplyAsync(() -> records().lookUp(row), holders);
  }

  @Override
  public AutoCloseable work(int workers, JobHandler handler) {
    return records().work(workers, handler);
  }

  @Override
  public Database openDatabase() {
    return new KvorumDatabase(kv());
  }

  @Override
  public Register openRegister() {
    return new KvorumRegister(kv());
  }

  @Override
  public Archive openArchive() {
    return new KvorumArchive(kv());
  }

  private synchronized RecordLoads records() {
    if (records == null) {
      records = new RecordLoads(kv());
    }
    return records;
  }

  private synchronized Lease lease() {
    if (lease == null) {
      lease = Lease.open(kv(), LEASE);
    }
    return lease;
  }

  /** Call it before the replicas close. */
  protected final synchronized void closeLease() {
    if (lease != null) {
      lease.close();
    }
    holders.shutdown();
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return kv().getAsync(key);
  }

  @Override
  public CompletableFuture<?> followerGet(byte[] key) {
    return kv().getAsync(key);
  }

  /* A leader-lease read contacts no other replica, so the blocking call is the right choice. */
  @Override
  public CompletableFuture<?> leaseGet(byte[] key) {
    return CompletableFuture.completedFuture(kv().get(key, ReadOptions.lease()));
  }

  @Override
  public CompletableFuture<? extends Collection<?>> scan(byte[] from, int limit) {
    return kv().scanAsync(KeyRange.from(from), limit);
  }
}
