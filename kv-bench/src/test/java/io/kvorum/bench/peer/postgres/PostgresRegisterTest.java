// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.kvorum.bench.peer.Place;
import io.kvorum.bench.tatp.Caller;
import io.kvorum.bench.tatp.KvorumRegister;
import io.kvorum.bench.tatp.Register;
import io.kvorum.bench.tatp.Register.ServiceKey;
import io.kvorum.bench.tatp.Subscribers;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A comparison is fair only if both systems do the same work. */
@Tag("slow")
final class PostgresRegisterTest {

  /** So few that the calls meet each other's changes. */
  private static final int SUBSCRIBERS = 20;

  private static final int CALLS = 1_500;

  @Test
  void theSameCallsGiveTheSameAnswersAsOnKvorum(@TempDir Path folder) throws Exception {
    assumeThat(Path.of("/usr/lib/postgresql")).isDirectory();
    Path servers = Files.createDirectory(folder.resolve("postgres")).resolve("servers");
    List<Integer> ports = FreePorts.choose(2);
    try (Server _ = Server.start(servers, place(0, ports));
        Server _ = Server.start(servers, place(1, ports));
        PostgresRegister postgres = new PostgresRegister(Endpoint.of(servers, place(0, ports), 0));
        KvNode node = KvNode.open(folder.resolve("kvorum"))) {

      assertThat(answers(new KvorumRegister(node.kv())))
          .contains(true, false, null, List.of())
          .anyMatch(answer -> answer instanceof List<?> numbers && numbers.size() > 1)
          .isEqualTo(answers(postgres));
    }
  }

  private static List<@Nullable Object> answers(Register register) {
    for (int part = 0; part < Subscribers.PARTS; part++) {
      Subscribers.generate(SUBSCRIBERS, 1, part, register::insert);
    }
    register.afterLoad();
    Caller caller = new Caller(register, SUBSCRIBERS, 1);
    List<@Nullable Object> answers = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      answers.add(i % 10 == 0 ? caller.getByNumber() : caller.mixed());
    }
    for (int id = 1; id <= SUBSCRIBERS; id++) {
      answers.add(register.subscriber(id));
      for (int kind = 1; kind <= 4; kind++) {
        answers.add(register.destinations(new ServiceKey(id, kind), 24, 0));
      }
    }
    answers.add(register.relocate("nobody", 1));
    return answers;
  }

  private static Place place(int self, List<Integer> ports) {
    return new Place(self, List.of("127.0.0.1", "127.0.0.1"), ports, List.of(), 0, 0);
  }
}
