// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.Codec;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.contract.Decorated;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Long work ends while rows still expire, although a whole batch would always meet an expiry. */
@Tag("slow")
@Simulated
class ExpiringWorkTest {
  private static final int ROWS = 300;

  record Event(int id, String tenant) {}

  private static Duration lifeOf(int id) {
    return Duration.ofMillis(100L * (1 + id));
  }

  private static <T> T slowly(T result) {
    try {
      TimeUnit.MILLISECONDS.sleep(120);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    return result;
  }

  /** Each run of a body takes longer than the time between two expiries. */
  @SuppressWarnings("unchecked")
  private static ReplicatedKv slow(ReplicatedKv kv) {
    return OtherStores.proxy(
        ReplicatedKv.class,
        (self, method, arguments) -> {
          if (method.getName().equals("transact")) {
            arguments[0] =
                ((Function<Transaction, Object>) arguments[0]).andThen(result -> slowly(result));
          }
          return method.invoke(kv, arguments);
        });
  }

  @Test
  void aRepair() {
    try (Instances app = new Instances(Setup.NODES)) {
      ReplicatedKv kv = app.kv(0);
      Table<Integer, Event> events =
          Table.builder("t", Event.class, "id", Integer.class).index("tenant", "tenant").open(kv);
      Instances.atomically(
          kv,
          tx -> {
            for (int id = 0; id < ROWS; id++) {
              events.in(tx).insert(new Event(id, "a"), lifeOf(id));
            }
          });
      kv.deletePrefix(bytes("t/index/"));

      Schemas.of(slow(kv)).repair("t", false, defect -> {});

      assertThat(events.entriesBy("tenant").count()).isGreaterThan(ROWS / 2);
      Schemas.of(kv).check("t", defect -> fail(defect.toString()));
    }
  }

  @Test
  void aRemoval() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Event> events =
          Table.builder("t", Event.class, "id", Integer.class)
              .index("tenant", "tenant")
              .open(slow(app.kv(0)));
      Instances.atomically(
          app.kv(0),
          tx -> {
            for (int id = 0; id < ROWS; id++) {
              events.in(tx).insert(new Event(id, "a"), lifeOf(id));
            }
          });

      long removed = events.entriesBy("tenant").filter(row -> row.getKey() != 290).removeAll();

      assertThat(removed).isGreaterThan(ROWS / 2);
      assertThat(events.entries().map(KvEntry::getKey).stream()).containsExactly(290);
    }
  }

  @Test
  void aRewriteOfAMap() {
    try (Instances app = new Instances(Setup.NODES)) {
      KvMap<Integer, String> old = app.kv(0).map("m/", Codec.int32(), Codec.utf8());
      Instances.atomically(
          app.kv(0),
          tx -> {
            for (int id = 0; id < ROWS; id++) {
              old.in(tx).put(id, "old", lifeOf(id));
            }
          });
      Codec<String> upper = Codec.utf8().as(text -> text, text -> text.toUpperCase(Locale.ROOT));

      long rewritten = Decorated.of(slow(app.kv(0))).map("m/", Codec.int32(), upper).rewriteAll();

      assertThat(rewritten).isGreaterThan(ROWS / 2);
      assertThat(old.entries().map(KvEntry::getValue).stream()).containsOnly("OLD");
    }
  }
}
