// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.fsm.Replica;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which keys a state machine names to a cold store, and when. */
@Timeout(60)
final class ComingKeysTest implements Prefetching {

  private static final ByteString TRANSACTION =
      Commands.of(
          new Request.OnePhase(
              new TransactionRequest(
                  0, List.of(Mutation.delete(key("written"))), List.of(key("read")), List.of())));

  @TempDir Path dir;
  private final List<List<String>> appended = new CopyOnWriteArrayList<>();
  private final List<List<String>> batched = new CopyOnWriteArrayList<>();
  private final CheckpointableStore store =
      watched(CheckpointableStore.class, InMemoryMvccStore.create(StoreOptions.defaults()));
  private volatile boolean isCold = true;

  @Override
  public boolean isCold() {
    return isCold;
  }

  @Override
  public void begin(Supplier<List<byte[]>> keys, long bytes) {
    appended.add(texts(keys.get()));
  }

  private <T> T watched(Class<T> type, Object real) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              if (method.getName().equals("prefetching")) {
                return this;
              } else if (method.getName().equals("prefetch")) {
                batched.add(texts((List<?>) arguments[0]));
              }
              Object result = method.invoke(real, arguments);
              return result instanceof RaftBatch ? watched(RaftBatch.class, result) : result;
            }));
  }

  private static List<String> texts(List<?> keys) {
    return keys.stream().map(key -> new String((byte[]) key, UTF_8)).toList();
  }

  private static byte[] key(String text) {
    return text.getBytes(UTF_8);
  }

  private static void append(Replica replica, long index, ByteString command) {
    replica.machine.startTransaction(
        LogEntryProto.newBuilder()
            .setTerm(1)
            .setIndex(index)
            .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(command))
            .build(),
        RaftPeerRole.FOLLOWER);
  }

  @Test
  void anEntryIsAnnouncedWhenItIsAppendedUnlessItIsFarAheadOrApplied() throws Exception {
    try (store;
        Replica replica = new Replica(store, dir).start()) {
      append(replica, 0, TRANSACTION);
      append(replica, 1, ByteString.copyFromUtf8("no command"));
      append(replica, ComingKeys.MAX_ENTRIES_AHEAD, TRANSACTION);
      assertThat(appended).containsExactly(List.of("written"), List.of());

      replica.apply(0, TRANSACTION);
      appended.clear();
      append(replica, 0, TRANSACTION);
      assertThat(appended).isEmpty();
      assertThat(batched).containsExactly(List.of("written"));
    }
  }

  @Test
  void aStoreThatIsNotColdIsToldNothing() throws Exception {
    isCold = false;
    try (store;
        Replica replica = new Replica(store, dir).start()) {
      append(replica, 0, TRANSACTION);
      replica.apply(0, TRANSACTION);
    }
    assertThat(appended).isEmpty();
    assertThat(batched).isEmpty();
  }

  @Test
  void aBatchOfAReplayNamesTheKeysOfManyEntriesAtOnce() {
    List<@Nullable Command> commands =
        new ArrayList<>(Collections.nCopies(600, Commands.decode(TRANSACTION)));
    commands.add(0, null);
    ComingKeys coming = new ComingKeys(this);
    try (store;
        EntryBatch batch = new EntryBatch(store)) {
      assertThat(coming.prefetch(batch, commands, 0)).isEqualTo(513);
      assertThat(coming.prefetch(batch, commands, 513)).isEqualTo(601);
    }
    assertThat(batched).extracting(List::size).containsExactly(ComingKeys.BATCH_KEYS, 88);
  }
}
