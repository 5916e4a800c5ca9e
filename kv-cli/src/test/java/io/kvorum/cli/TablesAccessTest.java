// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.assertSound;
import static io.kvorum.cli.TableService.fill;
import static io.kvorum.cli.TableService.first;
import static io.kvorum.cli.TableService.rowKey;
import static io.kvorum.cli.TableService.second;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.TableService.Member;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.records.Table;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv tables} over TLS, with a certificate that may only read and one that may write. */
@Tag("slow")
@Timeout(300)
final class TablesAccessTest {

  @Test
  void onlyAWriterChangesATable(@TempDir Path dir) throws Exception {
    StringBuilder trusted = new StringBuilder();
    for (String name : List.of("node", "reader", "writer")) {
      UndoFromBackupsTest.certify(
          dir.resolve(name + ".pem"),
          dir.resolve(name + ".key"),
          name.equals("node") ? "IP:127.0.0.1" : "DNS:" + name);
      trusted.append(Files.readString(dir.resolve(name + ".pem")));
    }
    Path ca = Files.writeString(dir.resolve("ca.pem"), trusted);
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    BiFunction<String, String, Run> as =
        (name, line) ->
            Run.of(
                Stream.concat(
                        Stream.of(line.split(" ", -1)),
                        Stream.of(
                            "--at=" + address,
                            "--tls-ca=" + ca,
                            "--tls-cert=" + dir.resolve(name + ".pem"),
                            "--tls-key=" + dir.resolve(name + ".key")))
                    .toArray(String[]::new));
    TlsOptions tls =
        TlsOptions.pem(dir.resolve("node.pem"), dir.resolve("node.key"), ca)
            .allowJoin("127.0.0.1")
            .allowRead("reader")
            .allowWrite("writer");
    try (KvNode node =
        KvNode.builder()
            .dataDir(dir.resolve("data"))
            .peer("n1", address)
            .seeds(address)
            .replicas(1)
            .tls(tls)
            .requestTimeout(Duration.ofMinutes(1))
            .start()) {
      ReplicatedKv kv = node.kv();
      Table<Long, Member> table = second(kv, "t");
      fill(kv, first(kv, "t"), 3, TableService::user);
      String undo = "undo --yes --overwrite --prefix=t/ --timestamp=" + kv.readTimestamp();
      kv.delete(rowKey("t", 0));

      Path rows = Files.writeString(dir.resolve("rows.csv"), "id,email,town\n6,6@,Rome");
      Map.of(
              "tables export t --json " + dir.resolve("t.csv"),
              "\"rows\":2",
              "status",
              "tables_and_queues: 1 examined",
              "tables",
              "t: 2 rows",
              "tables get t 1",
              "1@",
              "tables rows t --index=town",
              "2@",
              "tables check t",
              "stale entry")
          .forEach((line, text) -> {
            Run run = as.apply("reader", line);
            assertThat(run.out()).as(run.err()).contains(text);
          });
      for (String line :
          List.of(
              "tables repair t",
              "tables put t {\"id\":5}",
              "tables delete t 1",
              "tables import t " + rows,
              undo)) {
        List<KeyValue> before = kv.scan(KeyRange.all(), 100);
        assertThat(as.apply("reader", line).err()).contains("the access rule does not allow");
        assertThat(kv.scan(KeyRange.all(), 100)).isEqualTo(before);
        Run run = as.apply("writer", line);
        assertThat(run.code()).as(run.err()).isZero();
      }
      assertSound(kv, "t", table);
      assertThat(as.apply("reader", "tables drop --yes t").err())
          .contains("the access rule does not allow");
      assertThat(as.apply("writer", "tables drop --yes t").code()).isZero();
    }
  }
}
