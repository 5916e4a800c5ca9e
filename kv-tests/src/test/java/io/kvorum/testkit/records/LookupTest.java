// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.internal.client.txn.OpenTransaction;
import io.kvorum.records.Table;
import io.kvorum.testkit.contract.Decorated;
import io.kvorum.testkit.simulation.Simulated;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Lookups in a unique index: their results under writes, and their costs. */
@Simulated
@Tag("slow")
@SuppressWarnings("NullAway") // a missing row fails the test
class LookupTest {

  record User(int id, Optional<String> email, int turn) {
    User(int id, String email, int turn) {
      this(id, Optional.of(email), turn);
    }
  }

  private static final User ANN = new User(1, "ann", 0);

  private static Table<Integer, User> open(ReplicatedKv kv) {
    return Table.builder("t", User.class, "id", Integer.class)
        .uniqueIndex("email", "email")
        .open(kv);
  }

  @ParameterizedTest
  @EnumSource(Instances.Setup.class)
  void aValueThatMovesBetweenRowsIsAlwaysFoundInItsNewestRow(Instances.Setup setup)
      throws Exception {
    try (Instances instances = new Instances(setup)) {
      List<Table<Integer, User>> tables =
          List.of(open(instances.kv(0)), open(instances.kv(1)), open(instances.kv(2)));
      tables.get(0).insert(new User(0, "it", 0));
      int turns = 20;
      AtomicInteger acknowledged = new AtomicInteger();
      Instances.together(
          4,
          thread -> {
            Table<Integer, User> table = tables.get(thread % 3);
            for (int least = 0; least < turns; least = acknowledged.get()) {
              User found =
                  thread == 2 && least % 2 == 0
                      ? instances.kv(2).transact(tx -> table.in(tx).getBy("email", "it"))
                      : table.getBy("email", "it");
              assertThat(found.turn()).isGreaterThanOrEqualTo(least);
              assertThat(found).isEqualTo(new User(found.turn() % 3, "it", found.turn()));
              if (thread == 3) {
                int next = found.turn() + 1;
                Instances.atomically(
                    instances.kv(0),
                    tx -> {
                      table.in(tx).put(new User(found.id(), Optional.empty(), next));
                      table.in(tx).put(new User(next % 3, "it", next));
                    });
                acknowledged.set(next);
              }
            }
          });
    }
  }

  @Test
  void aClientSendsOneRequest() {
    try (Instances instances = new Instances(Instances.Setup.CLIENTS)) {
      Table<Integer, User> table = open(instances.kv(0));
      table.insert(ANN);
      AtomicInteger requests = Instances.countCalls("ReadCalls.find");

      assertThat(table.getBy("email", "ann")).isEqualTo(ANN);
      assertThat(requests).hasValue(1);
      assertThat(table.getBy("email", "bob")).isNull();
      assertThat(requests).hasValue(2);
      Instances.atomically(
          instances.kv(0),
          tx -> {
            requests.set(0);
            assertThat(table.in(tx).getBy("email", "ann")).isEqualTo(ANN);
            assertThat(requests).hasValue(1);
          });
    }
  }

  @Test
  void aReplicaConfirmsOneReadAndATransactionDependsOnNoRange() {
    try (Instances instances = new Instances(Instances.Setup.NODES)) {
      Table<Integer, User> table = open(instances.kv(0));
      table.insert(ANN);
      assertThat(table.get(1)).isEqualTo(ANN);
      AtomicInteger rounds = Instances.countCalls("ReadIndexes.find");

      assertThat(table.getBy("email", "ann")).isEqualTo(ANN);
      assertThat(rounds).hasValue(1);
      Instances.atomically(
          instances.kv(0),
          tx -> {
            assertThat(table.in(tx).getBy("email", "ann")).isEqualTo(ANN);
            assertThat(table.in(tx).getBy("email", "bob")).isNull();
            assertThat(((OpenTransaction) tx).request().readKeys()).hasSize(4);
            assertThat(((OpenTransaction) tx).scans()).isEmpty();
          });
    }
  }

  @ParameterizedTest
  @EnumSource(Instances.Setup.class)
  void aBodyRunsAgainIfItsLookupWouldFindSomethingElse(Instances.Setup setup) {
    try (Instances instances = new Instances(setup)) {
      ReplicatedKv kv = instances.kv(2);
      Table<Integer, User> table = open(kv);
      for (boolean isBound : List.of(true, false)) {
        table.remove(1);
        for (User written : List.of(ANN, new User(1, "ann", 1))) {
          AtomicInteger runs = new AtomicInteger();
          User seen =
              kv.transact(tx -> {
                User found = (isBound ? table.in(tx) : table).getBy("email", "ann");
                tx.put(Instances.bytes("seen"), Instances.bytes("" + found));
                if (runs.incrementAndGet() == 1) {
                  Instances.inAnotherThread(() -> table.put(written));
                }
                return found;
              });
          assertThat(seen).isEqualTo(written);
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Instances.Setup.class)
  void anEntryCountsOnlyIfItsRowConfirmsIt(Instances.Setup setup) {
    try (Instances instances = new Instances(setup)) {
      ReplicatedKv kv = instances.kv(2);
      Table<Integer, User> table = open(kv);
      table.insertAll(List.of(ANN, new User(2, Optional.empty(), 0)));
      KeyValue entry = kv.reverseScan(KeyRange.prefix(Instances.bytes("t/index/")), 1).get(0);
      KeyValue row = kv.scan(KeyRange.prefix(Instances.bytes("t/row/")), 1).get(0);

      assertThat(open(Decorated.of(kv)).getBy("email", "ann")).isEqualTo(ANN);
      assertThat(table.entriesBy("email").under(Optional.empty()).map(KvEntry::getKey).first())
          .isEqualTo(2);
      assertThat(table.getBy("email", "an")).isNull();

      table.put(new User(1, "bob", 0));
      kv.put(entry.key(), entry.value());
      assertThat(table.getBy("email", "ann")).as("the row has another value").isNull();
      kv.delete(row.key());
      assertThat(table.getBy("email", "ann")).as("the row is gone").isNull();
      Instances.atomically(kv, tx -> assertThat(table.in(tx).getBy("email", "ann")).isNull());
      kv.put(row.key(), Instances.bytes("damaged"));
      assertThatThrownBy(() -> table.getBy("email", "ann")).isInstanceOf(CodecException.class);
    }
  }
}
