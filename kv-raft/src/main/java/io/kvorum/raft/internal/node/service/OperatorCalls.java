// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.backup.BackupSource;
import io.kvorum.raft.internal.client.group.Relocation;
import io.kvorum.raft.internal.net.protocol.NodeProto.ArchiveProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto.KindCase;
import io.kvorum.raft.internal.net.protocol.NodeProto.FileProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.LoggedProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Answers the calls that are about this replica, such as those of {@code kv backup}. Thread-safe.
 */
public final class OperatorCalls implements AutoCloseable {

  private static final OpenForCallers.Limits COPIES =
      new OpenForCallers.Limits("backup transfers and log readers", 16, 64);

  private static final int PAGE_BYTES = 1 << 20;

  private final BackupSource backups;
  private final Relocation relocation;
  private final Supplier<Map<String, String>> status;
  private final Executor threads;
  private final OpenForCallers copies;

  /**
   * Creates the handlers of one replica.
   *
   * @param status the replica's status facts, by name
   * @param threads may wait for long
   */
  public OperatorCalls(
      BackupSource backups,
      Relocation relocation,
      Supplier<Map<String, String>> status,
      Executor threads,
      Scheduler scheduler) {
    this.backups = backups;
    this.relocation = relocation;
    this.status = status;
    this.threads = threads;
    this.copies = new OpenForCallers(COPIES, threads, scheduler);
  }

  /**
   * Adds its handlers.
   *
   * @param reads has the other resources that callers keep open
   */
  public void register(Dispatcher dispatcher, ReadCalls reads) {
    dispatcher.onCall(KindCase.REPORT, threads, call -> report());
    dispatcher.onCall(
        KindCase.CHECKPOINT, (call, caller) -> run(() -> copy(caller, backups::open)));
    dispatcher.onCall(
        KindCase.ARCHIVE,
        (call, caller) -> {
          ArchiveProto step = call.getArchive();
          return step.hasLogFrom() || step.hasBlob()
              ? caller.read(threads, () -> archive(caller, step).build())
              : run(() -> archive(caller, step));
        });
    dispatcher.onCall(
        KindCase.FILE,
        (call, caller) -> caller.read(threads, () -> file(caller, call.getFile()).build()));
    dispatcher.onCall(KindCase.RELOCATE, threads, call -> relocate());
    dispatcher.onCall(
        KindCase.CLOSE,
        (call, caller) ->
            run(() -> {
              reads.close(caller, call.getClose());
              copies.close(caller, call.getClose());
              return ResultProto.newBuilder();
            }));
  }

  private CompletableFuture<ResultProto> run(Supplier<ResultProto.Builder> work) {
    return CompletableFuture.supplyAsync(() -> work.get().build(), threads);
  }

  private ResultProto.Builder report() {
    ResultProto.Builder report = ResultProto.newBuilder();
    status.get().forEach((name, text) -> report.putFacts(name, text.strip().replace('\n', ' ')));
    return report;
  }

  private ResultProto.Builder copy(Caller caller, Supplier<CheckpointExport.Source> checkpoint) {
    long handle = copies.add(caller, () -> new HeldCopy(checkpoint.get()));
    byte[] manifest = copies.use(caller, handle, HeldCopy.class, copy -> copy.source().manifest());
    return ResultProto.newBuilder().setHandle(handle).setContent(Protos.bytes(manifest));
  }

  private ResultProto.Builder archive(Caller caller, ArchiveProto step) {
    try {
      return switch (step.getKindCase()) {
        case CHECKPOINT ->
            ResultProto.newBuilder().setMore(!backups.awaitCheckpoint(step.getCheckpoint()));
        case HOLD -> hold(caller);
        case REACHED ->
            copies.use(
                caller,
                step.getReached().getFirst(),
                CheckpointExport.Hold.class,
                hold -> {
                  hold.reached(step.getReached().getSecond());
                  return ResultProto.newBuilder();
                });
        case COPY -> copy(caller, backups::newestCheckpoint);
        case LOG_FROM ->
            log(step.getLogFrom())
                .setOldest(backups.wasSkipped(step.getSkipped()) ? step.getSkipped() : 0);
        case BLOB ->
            ResultProto.newBuilder()
                .setContent(
                    ByteString.readFrom(backups.open(Blob.decode(step.getBlob().toByteArray()))));
        case KIND_NOT_SET ->
            throw new InvalidArgumentException(
                "this node does not support the backup operation; upgrade it to a newer release");
      };
    } catch (IOException e) {
      throw new KvException("the data to back up cannot be read: " + DiskError.reason(e), e);
    }
  }

  private ResultProto.Builder hold(Caller caller) {
    CheckpointExport.Hold hold = backups.hold();
    if (hold == null) {
      return ResultProto.newBuilder();
    }
    try {
      return ResultProto.newBuilder().setHandle(copies.add(caller, () -> hold));
    } catch (OverloadedException e) {
      hold.close();
      throw e;
    }
  }

  /* Applied entries only: the others may not be committed. */
  private ResultProto.Builder log(long from) throws IOException {
    byte[] lineage = backups.lineage().encode();
    Commit applied = backups.applied();
    ResultProto.Builder page =
        ResultProto.newBuilder()
            .setContent(Protos.bytes(lineage))
            .setMore(backups.isReady())
            .setTimestamp(applied.timestamp())
            .setPosition(Protos.pair(applied.position().term(), applied.position().index()));
    long bytes = 0;
    for (long index = from;
        from >= 0 && index <= applied.position().index() && bytes < PAGE_BYTES;
        index++) {
      LogReplay.Entry entry = backups.entry(index);
      if (entry == null) {
        break;
      }
      LoggedProto.Builder builder =
          LoggedProto.newBuilder().setPosition(Protos.pair(entry.position().term(), index));
      Optional.ofNullable(entry.command()).ifPresent(builder::setCommand);
      LoggedProto logged = builder.build();
      bytes += logged.getSerializedSize();
      if (bytes <= PAGE_BYTES || index == from) {
        page.addLog(logged);
      }
    }
    return page;
  }

  private ResultProto.Builder file(Caller caller, FileProto file) {
    return ResultProto.newBuilder()
        .setContent(
            copies.use(
                caller,
                file.getHandle(),
                HeldCopy.class,
                copy -> copy.part(file.getPath(), file.getOffset())));
  }

  private ResultProto.Builder relocate() {
    Relocation.Progress progress = relocation.run();
    ResultProto.Builder result =
        ResultProto.newBuilder()
            .setMoved(Protos.pair(progress.values(), progress.bytes()))
            .setMore(progress.isRunning());
    RuntimeException problem = progress.problem();
    return problem == null ? result : result.setText(DiskError.reason(problem));
  }

  /** Closes the resources that callers have open. */
  @Override
  public void close() {
    copies.close();
  }
}
