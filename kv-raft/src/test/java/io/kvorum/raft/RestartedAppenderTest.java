// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.raft.RaftGroup;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ratis replaces an appender that has failed, and with it what it knows of the follower. */
@Timeout(180)
@Tag("slow")
final class RestartedAppenderTest {

  private static final byte[] KEY = {1};

  /** Ratis gives a silent newcomer up after a minute. */
  private static final Duration BEFORE_IT_IS_GIVEN_UP = Duration.ofSeconds(45);

  @Test
  void itsVoterStillCountsAndHoldsUpNoAddition(@TempDir Path folder) throws Exception {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      List<KvNode> followers = new ArrayList<>();
      for (int i = 1; i <= 3; i++) {
        followers.add(
            nodes.start(
                nodes
                    .described(i)
                    .group(nodes.members(3))
                    .electionTimeout(Duration.ofSeconds(3), Duration.ofSeconds(6))));
      }
      var unused = followers.get(0).kv().put(KEY, KEY);
      int number = Integer.parseInt(followers.get(0).awaitLeader(PATIENCE).substring(1));
      KvNode leader = followers.remove(number - 1);
      followers.get(0).close(); // each commit needs the other one now
      RaftGroup server = leader.groups().first().server();
      long term = server.term();
      LeaderState office = leaderState(server);
      List<LogAppender> before = appenders(office);

      before.forEach(office::restart);

      assertThat(appenders(office)).hasSize(2).doesNotContainAnyElementsOf(before);
      assertThat(leader.kv().put(KEY, KEY).position().term()).isEqualTo(term);
      KvNode added =
          nodes.start(
              KvNode.builder()
                  .dataDir(nodes.dir(4))
                  .peer("n4", "127.0.0.1:" + ReservedPort.next())
                  .join(nodes.address(number)));
      await()
          .atMost(BEFORE_IT_IS_GIVEN_UP)
          .until(() -> server.voters().current().contains(added.id()));
      assertThat(server.term()).as("no other leader has mended it").isEqualTo(term);
    }
  }

  private static LeaderState leaderState(RaftGroup server) throws ReflectiveOperationException {
    Object role = valueOf(valueOf(server, "division"), "role");
    return (LeaderState)
        Objects.requireNonNull(((AtomicReference<?>) valueOf(role, "leaderState")).get());
  }

  private static List<LogAppender> appenders(LeaderState office)
      throws ReflectiveOperationException {
    Method all = office.getClass().getDeclaredMethod("getLogAppenders");
    all.setAccessible(true);
    return ((Stream<?>) all.invoke(office)).map(LogAppender.class::cast).toList();
  }

  private static Object valueOf(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
