// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.bench.peer.Place;
import io.kvorum.bench.tpcc.Consistency;
import io.kvorum.bench.tpcc.Database;
import io.kvorum.bench.tpcc.Inputs.Position;
import io.kvorum.bench.tpcc.Inputs.Purchase;
import io.kvorum.bench.tpcc.KvorumDatabase;
import io.kvorum.bench.tpcc.Population;
import io.kvorum.bench.tpcc.Rows.CustomerKey;
import io.kvorum.bench.tpcc.Rows.NewOrder;
import io.kvorum.bench.tpcc.Rows.OrderKey;
import io.kvorum.bench.tpcc.Scale;
import io.kvorum.bench.tpcc.Terminal;
import io.kvorum.bench.tpcc.UnknownItemException;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A comparison is fair only if both systems do the same work. */
@Tag("slow")
final class PostgresDatabaseTest {

  private static final Scale SCALE = new Scale(2, 1);
  private static final int CALLS = 400;

  private record Outcome(List<Object> answers, Set<Record> rows) {}

  @Test
  void theSameCallsGiveTheSameAnswersAndRowsAsOnKvorum(@TempDir Path folder) throws Exception {
    assumeThat(Path.of("/usr/lib/postgresql")).isDirectory();
    Path servers = Files.createDirectory(folder.resolve("postgres")).resolve("servers");
    List<Integer> ports = FreePorts.choose(2);
    try (Server _ = Server.start(servers, place(0, ports));
        Server _ = Server.start(servers, place(1, ports));
        PostgresDatabase postgres = new PostgresDatabase(Endpoint.of(servers, place(0, ports), 0));
        KvNode node = KvNode.open(folder.resolve("kvorum"))) {
      Database kvorum = new KvorumDatabase(node.kv());

      Outcome expected = run(postgres);
      Outcome actual = run(kvorum);

      assertThat(actual.answers()).contains("queued").isEqualTo(expected.answers());
      assertThat(actual.rows()).hasSameSizeAs(expected.rows()).allMatch(expected.rows()::contains);
      for (Database database : List.of(postgres, kvorum)) {
        assertThat(violations(database)).isEmpty();
        database.insert(List.of(new NewOrder(new OrderKey(1, 1, 1)))); // delivered long ago
        assertThat(violations(database)).anyMatch(sentence -> sentence.contains("no carrier"));
      }
    }
  }

  private static Outcome run(Database database) throws Exception {
    for (int part = 0; part <= SCALE.warehouses(); part++) {
      Population.generate(SCALE, 1, part, database::insert);
    }
    database.afterLoad();
    AtomicLong serials = new AtomicLong(Integer.MAX_VALUE);
    InstantSource clock = InstantSource.fixed(Instant.parse("2024-05-06T07:08:09.123Z"));
    Terminal terminal = new Terminal(database, SCALE, 1, 1, serials::incrementAndGet, clock);
    Purchase mistyped =
        new Purchase(new CustomerKey(2, 1, 1), List.of(new Position(1, -1, 2, 1)), clock.instant());
    assertThatThrownBy(() -> database.newOrder(mistyped)).isInstanceOf(UnknownItemException.class);
    List<Object> answers = new ArrayList<>();
    List<RuntimeException> failures = new CopyOnWriteArrayList<>();
    try (AutoCloseable _ = database.startWorkers(SCALE.warehouses(), failures::add)) {
      for (int i = 0; i < CALLS && failures.isEmpty(); i++) {
        answers.add(terminal.call());
        if (database.backlog() > 0) {
          await().until(() -> database.backlog() == 0 || !failures.isEmpty());
        }
      }
    }
    assertThat(failures).isEmpty();
    Set<Record> rows = new HashSet<>();
    database.forEachRow(rows::add);
    return new Outcome(answers, rows);
  }

  private static List<String> violations(Database database) {
    return Consistency.violations(SCALE, database.counts(), database::forEachRow);
  }

  private static Place place(int self, List<Integer> ports) {
    return new Place(self, List.of("127.0.0.1", "127.0.0.1"), ports, List.of(), 0, 0);
  }
}
