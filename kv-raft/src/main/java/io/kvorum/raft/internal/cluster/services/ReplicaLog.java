// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.checkpoint.CheckpointExport.Hold;
import io.kvorum.fsm.checkpoint.HeldCheckpoint;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.backup.BackupAge;
import io.kvorum.raft.internal.backup.BackupSource;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.group.blob.BlobReaders;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.replica.ReplicaState;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A running replica as the source of backups. Thread-safe. */
final class ReplicaLog implements BackupSource {

  private static final Duration CHECKPOINT_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration BLOB_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration HISTORY_TIMEOUT = Duration.ofSeconds(3);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Well below the time after which an unanswered request ends a connection between nodes. */
  private static final long ANSWER_SECONDS = 3;

  private static final String HOLDER = "a backup";

  private final Replica replica;
  private final ReplicaState state;
  private final Ticker ticker;
  private final BackupAge age;
  private final Set<LogArchiver> archivers = ConcurrentHashMap.newKeySet();

  private volatile boolean hasAwaitedHistory;

  ReplicaLog(Replica replica) {
    this.replica = replica;
    this.state = replica.state();
    this.ticker = state.scheduler();
    this.age = new BackupAge(replica.context().directory().root(), ticker);
  }

  @Override
  public BackupAge age() {
    return age;
  }

  @Override
  public void restores(Instant time) {
    age.restores(time);
  }

  @Override
  public void attach(LogArchiver archiver) {
    archivers.removeIf(LogArchiver::isClosed);
    archivers.add(archiver);
  }

  void closeArchivers() {
    archivers.forEach(LogArchiver::close);
  }

  @Override
  public CompletableFuture<Long> newest(Deadline deadline) {
    return replica.readTimestamps().newest(deadline);
  }

  @Override
  public void catchUp(Deadline deadline) {
    CompletableFuture<?> emptyWrite = replica.urgently(new Request.Clock(0), deadline);
    var _ = Waiting.until(deadline, emptyWrite, UnavailableException::new);
    var _ = Waiting.until(deadline, newest(deadline), UnavailableException::new);
  }

  @Override
  public Cancellation closing() {
    return state.lifecycle()::isClosing;
  }

  @Override
  public boolean isReady() {
    return replica.health().isCurrent();
  }

  /**
   * The first call waits briefly for a new group's id. During a rolling upgrade the group has no
   * id.
   */
  @Override
  public Lineage lineage() {
    Deadline deadline = ticker.deadline(HISTORY_TIMEOUT);
    Lineage lineage = Lineage.of(state.store());
    while (lineage.current().isEmpty()
        && !hasAwaitedHistory
        && !deadline.hasPassed()
        && !closing().isCancelled()) {
      ticker.pause(POLL_NANOS, "before a backup");
      lineage = Lineage.of(state.store());
    }
    hasAwaitedHistory = true;
    return lineage;
  }

  /** Holds a checkpoint of everything that this replica has applied by now. */
  private HeldCheckpoint checkpoint() {
    Lineage _ = lineage();
    try {
      var _ = Blocking.join(state.machine().checkpoint(CHECKPOINT_TIMEOUT));
    } catch (CompletionException e) {
      Throwable cause = CompletionCause.of(e);
      if (closing().isCancelled()
          && cause instanceof StoreFailedException
          && cause.getCause() == null) {
        throw new CancelledException("the backup was cancelled, because its replica has closed");
      }
      throw cause instanceof KvException known
          ? known
          : new KvException("could not take a checkpoint for the backup", cause);
    }
    return Objects.requireNonNull(hold());
  }

  @Override
  public CheckpointExport.Source open(Consumer<Hold> behind) {
    BlobReaders.Reader reader =
        replica.context().blobs().readers().begin(); // first, so that the referenced blobs stay
    try {
      behind.accept(checkpoint());
      // A second hold: the first hold stays, to retain the log after the checkpoint.
      return source(Objects.requireNonNull(hold()), reader);
    } catch (RuntimeException | Error e) {
      reader.close();
      throw e;
    }
  }

  @Override
  public boolean awaitCheckpoint(long index) {
    if (!hasCheckpoint(index)) {
      CompletableFuture<LogPosition> taken = state.machine().checkpoint(CHECKPOINT_TIMEOUT);
      if (Waiting.untilDone(taken, ANSWER_SECONDS, ticker)) {
        LogPosition _ = Waiting.until(ticker.passed(), taken, UnavailableException::new);
      }
    }
    return hasCheckpoint(index);
  }

  private boolean hasCheckpoint(long index) {
    try (HeldCheckpoint held = hold()) {
      return held != null && held.index() >= index;
    }
  }

  @Override
  public CheckpointExport.Source newestCheckpoint() {
    HeldCheckpoint held = hold();
    if (held == null) {
      throw new UnavailableException(
          "cannot take a backup: the replica has no checkpoint yet", null);
    }
    return source(held, replica.context().blobs().readers().begin());
  }

  private CheckpointExport.Source source(HeldCheckpoint held, BlobReaders.Reader reader) {
    try {
      return CheckpointExport.source(
          held, path -> BackupBlobs.blob(path).map(this::open), reader::close);
    } catch (IOException e) {
      reader.close();
      held.close();
      throw new KvException("the backup failed: the replica's checkpoint cannot be read", e);
    }
  }

  @Override
  public InputStream open(Blob blob) {
    return new ByteArrayInputStream(
        replica.blobs().find(blob, ticker.deadline(BLOB_TIMEOUT)).orElse(new byte[0]));
  }

  @Override
  public @Nullable HeldCheckpoint hold() {
    return state.machine().holdCheckpoint(HOLDER);
  }

  @Override
  public Commit applied() {
    return state.applied().last();
  }

  @Override
  public boolean holds(LogPosition position) {
    return replica.server().holds(position);
  }

  @Override
  public boolean wasSkipped(long ts) {
    return state.wasSkipped(ts);
  }

  @Override
  public LogReplay.@Nullable Entry entry(long index) throws IOException {
    return replica.server().entry(index);
  }
}
