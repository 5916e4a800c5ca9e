// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.MvccStore;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.rocks.RocksMvccStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RouteCopyTest {

  @TempDir Path dir;

  private static MvccStore open(Path folder) {
    return RocksMvccStore.open(folder, StoreOptions.defaults());
  }

  private static RouteTable table(long version, String border) {
    Routes routes = Routes.all("a").from(border.getBytes(UTF_8), "b");
    return RouteFormat.decode(version, RouteFormat.encode(RouteTable.first(routes)));
  }

  @Test
  void theNewestVersionStays() {
    Path folder = dir.resolve("routes");
    try (RouteCopy copy = new RouteCopy(folder, RouteCopyTest::open)) {
      assertThat(copy.load()).isEmpty();
      assertThat(Files.exists(folder)).as("nothing is made without need").isFalse();
      copy.save(table(3, "m"));
      copy.save(table(7, "k"));
      copy.save(table(5, "late"));
      copy.save(table(7, "again"));
    }
    try (RouteCopy copy = new RouteCopy(folder, RouteCopyTest::open)) {
      Optional<RouteTable> found = copy.load();
      assertThat(found).map(RouteTable::version).contains(7L);
      assertThat(found).map(RouteTable::routes).contains(table(7, "k").routes());
    }
  }
}
