// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import io.kvorum.api.LogPosition;
import io.kvorum.fsm.KvStateMachine;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.apply.AppliedReply;
import io.kvorum.fsm.checkpoint.HeldCheckpoint;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.jspecify.annotations.Nullable;

/** Drives the real state machine through Ratis's interface, in the order that Ratis keeps. */
final class Applier {

  /** The answer to a method without a result of interest, by its first argument. */
  private interface Answer {
    Object to(Object @Nullable [] arguments);
  }

  private static final ClientId CLIENT = ClientId.valueOf(new UUID(1, 1));

  private final KvStateMachine machine;
  private final RaftGroupMemberId member;
  private final Path checkpoints;

  /**
   * Starts the state machine.
   *
   * @param root the directory of the group, as Ratis lays it out
   */
  Applier(KvStateMachine machine, RaftGroup group, Path root, LongConsumer purge)
      throws IOException {
    this.machine = machine;
    this.member =
        RaftGroupMemberId.valueOf(
            RaftPeerId.valueOf(group.self()), RaftGroupId.valueOf(group.group()));
    this.checkpoints = root.resolve("sm");
    RaftLog log =
        fake(
            RaftLog.class,
            Map.of(
                "getLastCommittedIndex",
                none -> group.commitIndex(),
                "getNextIndex",
                none -> group.lastIndex() + 1,
                "purge",
                index -> {
                  purge.accept((Long) Objects.requireNonNull(index)[0]);
                  Object purged = CompletableFuture.completedFuture(index[0]);
                  return purged;
                }));
    DivisionInfo info =
        fake(
            DivisionInfo.class,
            Map.of("isAlive", none -> group.isAlive(), "getCurrentTerm", none -> group.term()));
    RaftServer.Division division =
        fake(RaftServer.Division.class, Map.of("getRaftLog", none -> log, "getInfo", none -> info));
    RaftStorageDirectory directory =
        new RaftStorageDirectory() {
          @Override
          public File getRoot() {
            return root.toFile();
          }

          @Override
          public boolean isHealthy() {
            return true;
          }
        };
    machine.initialize(
        fake(
            RaftServer.class,
            Map.of("getId", none -> member.getPeerId(), "getDivision", id -> division)),
        member.getGroupId(),
        fake(RaftStorage.class, Map.of("getStorageDir", none -> directory)));
  }

  /* The state machine uses a few methods of these large interfaces; any other one fails. */
  private static <T> T fake(Class<T> type, Map<String, Answer> answers) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) ->
                Objects.requireNonNull(answers.get(method.getName()), method.getName())
                    .to(arguments)));
  }

  /** The position of the newest checkpoint. */
  LogPosition checkpoint() {
    SnapshotInfo newest = machine.getLatestSnapshot();
    return newest == null ? LogPosition.NONE : new LogPosition(newest.getTerm(), newest.getIndex());
  }

  /** Has the state machine check and stamp a command. */
  TransactionContext check(ProposalGate command) throws RaftGroup.CommandRefusedException {
    TransactionContext transaction =
        machine.startTransaction(
            RaftClientRequest.newBuilder()
                .setClientId(CLIENT)
                .setServerId(member.getPeerId())
                .setGroupId(member.getGroupId())
                .setMessage(command)
                .setType(RaftClientRequest.writeRequestType())
                .build());
    if (transaction.getException() != null) {
      throw new RaftGroup.CommandRefusedException(transaction.getException());
    }
    return transaction;
  }

  /** The entry of a checked command, which the caller appends at once. */
  LogEntryProto entry(TransactionContext checked, long term, long index) {
    return machine.preAppendTransaction(checked).initLogEntry(term, index);
  }

  /**
   * Hands over a committed command.
   *
   * @param checked null unless this replica has proposed the command
   */
  CompletableFuture<Reply> apply(LogEntryProto entry, @Nullable TransactionContext checked) {
    return machine
        .applyTransaction(
            checked != null ? checked : machine.startTransaction(entry, RaftPeerRole.FOLLOWER))
        .thenApply(reply -> ((AppliedReply) reply).reply());
  }

  /** Shows the state machine an entry of a leader, which the caller appends at once. */
  void note(LogEntryProto entry) {
    if (entry.hasStateMachineLogEntry()) {
      var _ = machine.startTransaction(entry, RaftPeerRole.FOLLOWER);
    }
  }

  /** Hands over a committed entry without a command. */
  void skip(LogEntryProto entry) {
    machine.notifyTermIndexUpdated(entry.getTerm(), entry.getIndex());
  }

  void leaderIs(String leader) {
    machine.notifyLeaderChanged(member, RaftPeerId.valueOf(leader));
  }

  @Nullable HeldCheckpoint hold(String follower) {
    return machine.holdCheckpoint(follower);
  }

  Map<String, byte[]> read(HeldCheckpoint held) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    for (FileInfo file : held.snapshot().getFiles()) {
      files.put(
          checkpoints.relativize(file.getPath()).toString(), Files.readAllBytes(file.getPath()));
    }
    return files;
  }

  /** The first step of an installation. Blocks. */
  void pause() {
    machine.pause();
  }

  /** The second step: the files of the leader's checkpoint replace all others. */
  void replace(Map<String, byte[]> files) throws IOException {
    // Ratis renames the old folder away, so no failure leaves a part of it.
    Kernel.current().unobserved(this::deleteCheckpoints);
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Path path = checkpoints.resolve(file.getKey());
      Files.createDirectories(path.getParent());
      Files.write(path, file.getValue());
    }
  }

  private void deleteCheckpoints() {
    try {
      DurableFiles.deleteTree(checkpoints);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The last step. Blocks. */
  void reload() {
    machine.reinitialize();
  }

  void close() throws IOException {
    machine.close();
  }
}
