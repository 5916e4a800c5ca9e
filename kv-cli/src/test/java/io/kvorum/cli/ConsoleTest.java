// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.console.WebConsole;
import io.kvorum.cli.data.TimeoutOption;
import io.kvorum.cli.text.Advice;
import io.kvorum.raft.internal.tools.Connector;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.ThrowawayGroup;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the console's server refuses, and the bounds of its answers. */
@Timeout(120)
final class ConsoleTest {
  record Note(int id, String text) {}

  private static final String OWN_HOST = "Host: 127.0.0.1";

  private static ThrowawayGroup group;
  private static WebConsole console;

  @BeforeAll
  static void start() {
    group = ThrowawayGroup.start(1, node -> {});
    console = open(false);
  }

  @AfterAll
  static void close() {
    console.close();
    group.close();
  }

  private static WebConsole open(boolean allowsChanges) {
    List<String> nodes = List.of(group.cluster().address("n1"));
    return new WebConsole(
        nodes, Connector.PLAIN, TimeoutOption.DEFAULT, Advice.at(nodes), 0, allowsChanges);
  }

  /** The whole response. A @ in the request line stands for the token. */
  private static String send(WebConsole to, String line, String... headers) throws IOException {
    URI address = URI.create(to.address());
    try (Socket socket = new Socket(address.getHost(), address.getPort())) {
      String request =
          line.replace("/@/", address.getPath())
              + " HTTP/1.1\r\nConnection: close\r\n"
              + String.join("\r\n", headers)
              + "\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private static String get(String path) throws IOException {
    return send(console, "GET " + path, OWN_HOST);
  }

  @Test
  void theListOfTablesShowsThePhaseOfAMigration() throws Exception {
    record Item(long id) {}
    ReplicatedKv kv = group.kv();
    Table<Long, Item> old = Table.builder("items", Item.class, "id", Long.class).open(kv);
    Table.builder("items-2", Item.class, "id", Long.class)
        .migratedFrom(old, same -> same, same -> same)
        .open(kv)
        .migration()
        .start();

    assertThat(get("/@/api/tables?prefix=items"))
        .contains("migration from items to items-2: ready");
  }

  @Test
  void aSealedFieldIsShownAndSearched() throws IOException {
    record Sale(String id, SealedFieldsTest.Payment payment) {}
    Table.builder("sales", Sale.class, "id", String.class)
        .index("kind", "payment")
        .index("card", "payment.Card.number")
        .open(group.kv())
        .putAll(
            List.of(
                new Sale("hit", new SealedFieldsTest.Card("4242", 7)),
                new Sale("miss", new SealedFieldsTest.Cash())));
    assertThat(get("/@/api/rows?table=sales&index=kind&v0=Card"))
        .contains("hit", "4242")
        .doesNotContain("miss");
    assertThat(get("/@/api/rows?table=sales&index=card&v0=4242"))
        .contains("hit")
        .doesNotContain("miss");
  }

  @Test
  void anIndexOfElementsIsSearchedWithoutLetterCase() throws IOException {
    record Post(String id, List<String> tags) {}
    Table.builder("posts", Post.class, "id", String.class)
        .index("tag", "lower(tags[])")
        .open(group.kv())
        .putAll(List.of(new Post("hit", List.of("a", "Java")), new Post("miss", List.of("a"))));
    assertThat(get("/@/api/rows?table=posts&index=tag&v0=JAVA"))
        .contains("lower(tags[])", "hit")
        .doesNotContain("miss");
  }

  @Test
  void aRequestNeedsTheTokenAndTheConsolesOwnOrigin() throws IOException {
    assertThat(get("/@/")).contains("200 OK", "default-src 'none'", "<title>");
    assertThat(send(console, "GET /@/api/nodes", "Host: localhost:9", "Origin: http://localhost:9"))
        .contains("200 OK", "disk_free_bytes");
    assertThat(send(console, "GET /@/", "Host: [::1]:9")).contains("200 OK");
    String root = URI.create(console.address()).getPath();
    assertThat(get(root.substring(0, root.length() - 1))).contains("308", "Location: " + root);
    for (String path :
        List.of(
            root.substring(0, root.length() - 2),
            "/",
            "/console.js",
            "/api/nodes",
            "/" + UUID.randomUUID() + "/")) {
      assertThat(get(path)).startsWith("HTTP/1.1 403");
    }
    for (String host : List.of("Host: other.test", "Host: localhost.other.test", "Accept: */*")) {
      assertThat(send(console, "GET /@/", host)).startsWith("HTTP/1.1 403");
    }
    for (String origin : List.of("http://other.test", "http://127.0.0.1:9", "null")) {
      assertThat(send(console, "GET /@/", OWN_HOST, "Origin: " + origin))
          .startsWith("HTTP/1.1 403");
    }
    assertThat(get("/@/../build.properties")).startsWith("HTTP/1.1 404");
  }

  @Test
  void aChangeNeedsTheFlagAndIsAudited() throws IOException {
    WorkQueue<Note> queue = WorkQueue.builder("q", Note.class).open(group.kv());
    queue.enqueueIfAbsent("j", new Note(1, ""));
    String cancel = " /@/api/cancel?queue=q&id=j";
    try (WebConsole changing = open(true);
        AuditLines audit = new AuditLines()) {
      assertThat(send(console, "POST" + cancel, OWN_HOST)).contains("403", "--allow-changes");
      assertThat(send(changing, "GET" + cancel, OWN_HOST)).startsWith("HTTP/1.1 404");
      assertThat(queue.find("j")).isPresent();

      assertThat(send(changing, "POST" + cancel, OWN_HOST)).contains("200 OK");
      assertThat(send(changing, "POST" + cancel, OWN_HOST)).contains("Nothing was changed");
      assertThat(queue.find("j")).isEmpty();
      assertThat(audit.of("cancel-jobs")).singleElement().asString().contains("jobs=j");
    }
  }

  @Test
  void answersAboutHugeValuesStaySmall() throws IOException {
    Table<Integer, Note> notes =
        Table.builder("notes", Note.class, "id", Integer.class).open(group.kv());
    notes.put(new Note(1, "\u20ac".repeat(700_000)));
    notes.put(new Note(2, "second"));

    for (String call :
        List.of("rows?table=notes", "keys?prefix=notes/row", "row?table=notes&key=1")) {
      assertThat(get("/@/api/" + call))
          .contains("200 OK", "\u20ac\u2026")
          .doesNotContain("second")
          .hasSizeLessThan(40_000);
    }
    for (String call :
        List.of(
            "rows",
            "rows?table=none",
            "rows?table=notes&page=x",
            "rows?table=notes&index=x",
            "row?table=notes&key=x",
            "value?ref=!")) {
      assertThat(get("/@/api/" + call)).startsWith("HTTP/1.1 400");
    }
  }
}
