// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvorumClient;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

/** Makes one call of each kind as a client of a store over two groups: {@code seeds folder}. */
public final class OlderClient {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private OlderClient() {}

  public static void main(String[] arguments) throws Exception {
    System.out.println(KvorumClient.class.getProtectionDomain().getCodeSource().getLocation());
    try (KvorumClient client = UpgradedReplica.client(arguments[0], Path.of(arguments[1]))) {
      ReplicatedKv kv = client.sharded();
      byte[] low = "a-client".getBytes(UTF_8);
      byte[] high = "z-client".getBytes(UTF_8);
      CompletableFuture<CommitEvent> event =
          first(kv.watch(KeyRange.only(high), kv.readTimestamp()));
      var _ = kv.put(low, "old".getBytes(UTF_8), Duration.ofHours(1));
      try (Lease lease = Lease.open(kv, PATIENCE);
          HeldLock lock = lease.lock("job", PATIENCE)) {
        assertThat(lock.token()).isPositive();
        kv.transact(tx -> {
          tx.put(high, Objects.requireNonNull(tx.get(low)));
          return null;
        });
      }
      assertThat(event.get(PATIENCE.toSeconds(), TimeUnit.SECONDS).changes()).hasSize(1);
      assertThat(kv.scan(KeyRange.only(high), 2)).hasSize(1);
      assertThat(client.kv().counter("count").add(3)).isEqualTo(3);

      byte[] large = new byte[5 << 20];
      large[large.length - 1] = 1;
      byte[] key = "z-large".getBytes(UTF_8);
      var _ = kv.putStream(key, new ByteArrayInputStream(large));
      try (InputStream in = kv.openStream(key)) {
        assertThat(Objects.requireNonNull(in).readAllBytes()).isEqualTo(large);
      }
    }
  }

  private static CompletableFuture<CommitEvent> first(Flow.Publisher<CommitEvent> watch) {
    CompletableFuture<CommitEvent> event = new CompletableFuture<>();
    watch.subscribe(
        new Flow.Subscriber<>() {
          @Override
          public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(1);
          }

          @Override
          public void onNext(CommitEvent next) {
            event.complete(next);
          }

          @Override
          public void onError(Throwable why) {
            event.completeExceptionally(why);
          }

          @Override
          public void onComplete() {}
        });
    return event;
  }
}
