// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseGrantResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.Entry;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.Target;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A member of etcd and a client that is connected to it. */
final class EtcdTarget implements Target {

  private static final long STATUS_SECONDS = 5;
  private static final long LEASE_SECONDS = TimeUnit.DAYS.toSeconds(1);

  private final Process process;
  private final String endpoint;
  private final Client client;
  private final KV kv;

  /* Calls with the same lease would hold a lock together, so each one under way has its own. */
  private final Queue<Long> freeLeases = new ConcurrentLinkedQueue<>();

  EtcdTarget(Process process, String endpoint) {
    this.process = process;
    this.endpoint = endpoint;
    this.client = Client.builder().endpoints(endpoint).build();
    this.kv = client.getKVClient();
  }

  @Override
  public Set<Access> offers() {
    return EnumSet.of(
        Access.PUT,
        Access.BATCH,
        Access.COMPARE_AND_SET,
        Access.ADD,
        Access.MERGE,
        Access.LOCK,
        Access.GET,
        Access.FOLLOWER_GET,
        Access.SCAN);
  }

  @Override
  public Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("version", "etcd " + version() + ", jetcd 0.8.7");
    settings.put("replicas", "a process beside the driver's JVM, asked by gRPC");
    settings.put("durability", "Raft log fsynced; the store committed every 100 ms, its default");
    settings.put("other settings", "defaults, quota 8 GiB");
    settings.put("transaction", "reads in one Txn, then a Txn that compares their revisions");
    settings.put("counter", "a get, then a Txn that compares the revision or else reads again");
    settings.put("lock", "its lock service, with a lease for each caller that is used again");
    return settings;
  }

  @Override
  public boolean leads() {
    return status()
        .filter(s -> s.getLeader() != 0 && s.getLeader() == s.getHeader().getMemberId())
        .isPresent();
  }

  private String version() {
    return status().map(StatusResponse::getVersion).orElse("of the PATH");
  }

  private Optional<StatusResponse> status() {
    try {
      return Optional.of(
          client
              .getMaintenanceClient()
              .statusMember(endpoint)
              .get(STATUS_SECONDS, TimeUnit.SECONDS));
    } catch (ExecutionException | TimeoutException e) {
      return Optional.empty(); // it is not up yet
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return kv.put(ByteSequence.from(key), ByteSequence.from(value));
  }

  @Override
  public CompletableFuture<?> batch(List<Entry> entries) {
    // The same key twice in a transaction is refused.
    Map<ByteSequence, Op> puts = new LinkedHashMap<>();
    for (Entry entry : entries) {
      ByteSequence key = ByteSequence.from(entry.key());
      puts.put(key, Op.put(key, ByteSequence.from(entry.value()), PutOption.DEFAULT));
    }
    return kv.txn().Then(puts.values().toArray(Op[]::new)).commit();
  }

  @Override
  public CompletableFuture<?> compareAndSet(List<byte[]> keys, byte[] value) {
    return tryToReplace(keys, value);
  }

  private CompletableFuture<TxnResponse> tryToReplace(List<byte[]> keys, byte[] value) {
    Op[] gets =
        keys.stream()
            .map(key -> Op.get(ByteSequence.from(key), GetOption.DEFAULT))
            .toArray(Op[]::new);
    return kv.txn()
        .Then(gets)
        .commit()
        .thenCompose(found -> replace(keys, found, value))
        .thenCompose(done ->
            done.isSucceeded()
                ? CompletableFuture.completedFuture(done)
                : tryToReplace(keys, value));
  }

  private CompletableFuture<TxnResponse> replace(
      List<byte[]> keys, TxnResponse found, byte[] value) {
    List<Cmp> unchanged = new ArrayList<>();
    List<Op> puts = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      ByteSequence key = ByteSequence.from(keys.get(i));
      GetResponse get = found.getGetResponses().get(i);
      long revision = get.getKvs().isEmpty() ? 0 : get.getKvs().get(0).getModRevision();
      unchanged.add(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.modRevision(revision)));
      puts.add(Op.put(key, ByteSequence.from(value), PutOption.DEFAULT));
    }
    return kv.txn().If(unchanged.toArray(Cmp[]::new)).Then(puts.toArray(Op[]::new)).commit();
  }

  @Override
  public CompletableFuture<?> add(String counter) {
    ByteSequence key = text(counter);
    return kv.get(key).thenCompose(found -> increase(key, found.getKvs()));
  }

  @Override
  public CompletableFuture<?> merge(String key) {
    return add(key);
  }

  private CompletableFuture<TxnResponse> increase(ByteSequence key, List<KeyValue> found) {
    long revision = found.isEmpty() ? 0 : found.get(0).getModRevision();
    long number =
        found.isEmpty()
            ? 0
            : Long.parseLong(found.get(0).getValue().toString(StandardCharsets.UTF_8));
    return kv.txn()
        .If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.modRevision(revision)))
        .Then(Op.put(key, text(Long.toString(number + 1)), PutOption.DEFAULT))
        .Else(Op.get(key, GetOption.DEFAULT))
        .commit()
        .thenCompose(done ->
            done.isSucceeded()
                ? CompletableFuture.completedFuture(done)
                : increase(key, done.getGetResponses().get(0).getKvs()));
  }

  @Override
  public CompletableFuture<?> lockAndRelease(String name) {
    Long free = freeLeases.poll();
    CompletableFuture<Long> lease =
        free == null
            ? client.getLeaseClient().grant(LEASE_SECONDS).thenApply(LeaseGrantResponse::getID)
            : CompletableFuture.completedFuture(free);
    return lease.thenCompose(id ->
        client
            .getLockClient()
            .lock(text(name), id)
            .thenCompose(held -> client.getLockClient().unlock(held.getKey()))
            .thenRun(() -> freeLeases.add(id)));
  }

  private static ByteSequence text(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return kv.get(ByteSequence.from(key))
        .thenApply(answer -> answer.getKvs().isEmpty() ? null : answer.getKvs().get(0).getValue());
  }

  @Override
  public CompletableFuture<?> followerGet(byte[] key) {
    return get(key);
  }

  @Override
  public CompletableFuture<? extends Collection<?>> scan(byte[] from, int limit) {
    GetOption range =
        GetOption.builder()
            .withRange(ByteSequence.from(KeySpace.after(from, limit)))
            .withLimit(limit)
            .build();
    return kv.get(ByteSequence.from(from), range).thenApply(GetResponse::getKvs);
  }

  @Override
  public void close() {
    client.close();
    process.destroy();
  }
}
