// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.kvorum.bench.driver.ListDriver;
import io.kvorum.bench.driver.WrongAnswerException;
import io.kvorum.bench.lists.Articles;
import io.kvorum.bench.lists.Blog;
import io.kvorum.bench.lists.KvorumBlog;
import io.kvorum.bench.lists.ListCase;
import io.kvorum.bench.lists.ListRead;
import io.kvorum.bench.peer.Place;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The driver compares the answers of both systems with those of the same model. */
@Tag("slow")
final class PostgresBlogTest {

  @Test
  void bothSystemsGiveTheRightAnswersAndALostRowIsNoticed(@TempDir Path folder) throws Exception {
    assumeThat(Path.of("/usr/lib/postgresql")).isDirectory();
    Path servers = Files.createDirectory(folder.resolve("postgres")).resolve("servers");
    List<Integer> ports = FreePorts.choose(2);
    try (Server unusedPrimary = Server.start(servers, place(0, ports));
        Server unusedStandby = Server.start(servers, place(1, ports));
        PostgresBlog postgres = new PostgresBlog(Endpoint.of(servers, place(0, ports), 0));
        KvNode node = KvNode.open(folder.resolve("kvorum"))) {
      check(postgres);
      check(new KvorumBlog(node.kv()));
    }
  }

  private static void check(Blog blog) throws InterruptedException {
    ListDriver driver = new ListDriver(() -> blog, new Articles(1_000, 1));
    driver.load();
    assertThat(driver.part(new ListCase(ListRead.TAGS, true), 1).result().operations()).isOne();
    for (ListRead read : ListRead.values()) {
      assertThat(driver.part(new ListCase(read, false), 0).result().operations()).isOne();
    }

    blog.remove(0);
    blog.remove(999);
    for (ListRead read : ListRead.values()) {
      assertThatThrownBy(() -> driver.part(new ListCase(read, false), 0))
          .hasRootCauseInstanceOf(WrongAnswerException.class);
    }
  }

  private static Place place(int self, List<Integer> ports) {
    return new Place(self, List.of("127.0.0.1", "127.0.0.1"), ports, List.of(), 0, 0);
  }
}
