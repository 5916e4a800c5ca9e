// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.ForwardingKv;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.interpret.OwnerRecords;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.client.owners.OwnerSweep;
import io.kvorum.raft.internal.runtime.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The register forgets the owners without keys, and no others. */
final class OwnerSweepTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration NO_NOTICE = Duration.ofMinutes(-1);

  private KvNode node;

  @BeforeEach
  void start(@TempDir Path folder) {
    node = KvNode.builder().dataDir(folder).start();
  }

  @AfterEach
  void close() {
    node.close();
  }

  private KvMap<String, String> map(String prefix) {
    return node.kv().map(prefix, Codec.utf8(), Codec.utf8());
  }

  private Router router() {
    return ((ClientInternals) node.kv().internals()).router();
  }

  private List<String> names() {
    return OwnerRecords.below(router().group().store(), new byte[1], new byte[1]).stream()
        .map(entry -> new String(entry.path(), UTF_8).replaceAll("[^a-z/]", ""))
        .toList();
  }

  private List<String> namesAfterARound(Duration notice) {
    router().sweepOwners(notice, PATIENCE);
    return names();
  }

  @Test
  void anEmptyOwnerGoesInTheFirstRoundAfterItsNotice() {
    List.of("erased/", "kept/", "refilled/").forEach(prefix -> map(prefix).put("a", ""));
    node.kv().counter("reset").increment();
    node.kv().counter("reset").reset();
    List.of("erased/", "refilled/").forEach(prefix -> map(prefix).clear());

    assertThat(namesAfterARound(NO_NOTICE)).hasSize(4);
    assertThat(namesAfterARound(OwnerSweep.NOTICE)).hasSize(4);
    node.kv().put("refilled/a".getBytes(UTF_8), new byte[0]); // as an undo does
    assertThat(namesAfterARound(NO_NOTICE)).containsExactly("kept/", "refilled/");

    await().until(() -> map("erased/").put("a", "") != null && names().contains("erased/"));
  }

  @Test
  void ownersThatComeAndGoDuringARoundHoldUpNoOthers() {
    map("z/erased/").put("a", "");
    map("z/erased/").clear();
    fillTheFirstPage();
    for (String name : List.of("z/first", "z/second")) {
      AtomicBoolean hasBegun = new AtomicBoolean();
      ReplicatedKv busy =
          new ForwardingKv(node.kv()) {
            @Override
            protected ReplicatedKv wrap(ReplicatedKv view) {
              return view;
            }

            @Override
            public List<KeyValue> scan(KeyRange range, int limit, ReadOptions options) {
              if (!hasBegun.getAndSet(true)) {
                node.kv().counter(name).increment();
                node.kv().counter(name).reset();
              }
              return super.scan(range, limit, options);
            }
          };
      new OwnerSweep(router().owners(), busy, router().scheduler()).run(NO_NOTICE);
    }
    assertThat(names()).containsExactly("z/first", "z/second");
  }

  /* With copies of the only entry, in one request. */
  private void fillTheFirstPage() {
    byte[] entry =
        OwnerRecords.below(router().group().store(), new byte[1], new byte[1]).getFirst().entry();
    List<Mutation> copies =
        IntStream.range(0, OwnerRecords.PAGE)
            .<Mutation>mapToObj(i -> Mutation.put(("\0a" + i + "/").getBytes(UTF_8), entry))
            .toList();
    Request request = new Request.ChangeOwners(0, copies, false);
    Deadline deadline = router().scheduler().deadline(PATIENCE);
    var _ = router().group().writes().submit(request, Commands.request(request), deadline).await();
  }

  @Test
  void keysThatHaveMovedToAnotherGroupCount() {
    map("moved/").put("a", "");
    node.groups().route(Routes.all(KvGroups.FIRST));
    String address = Objects.requireNonNull(node.members().get(node.id())).address();
    node.groups().add("g", node.id() + "=" + address).awaitLeader(PATIENCE);
    node.groups().move(KeyRange.prefix("moved/".getBytes(UTF_8)), "g", PATIENCE);

    var _ = namesAfterARound(NO_NOTICE);
    assertThat(namesAfterARound(NO_NOTICE)).containsExactly("moved/");
  }
}
