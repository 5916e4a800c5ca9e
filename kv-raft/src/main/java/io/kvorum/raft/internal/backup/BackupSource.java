// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.KvStateMachine;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.checkpoint.HeldCheckpoint;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.group.blob.BlobReaders;
import io.kvorum.raft.internal.group.blob.BlobSource;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The source of backups: the checkpoints and the log of a running replica. Thread-safe. */
public final class BackupSource implements LogSource {

  private static final Duration CHECKPOINT_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration BLOB_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration HISTORY_TIMEOUT = Duration.ofSeconds(3);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Well below the time after which an unanswered request ends a connection between nodes. */
  private static final long ANSWER_SECONDS = 3;

  private static final String HOLDER = "a backup";

  private final KvStateMachine stateMachine;
  private final RaftGroup log;
  private final CheckpointableStore store;
  private final Supplier<Commit> applied;
  private final BooleanSupplier isReady;
  private final Function<Deadline, CompletableFuture<Long>> newest;
  private final Function<Deadline, CompletableFuture<?>> emptyWrite;
  private final Cancellation closing;
  private final BlobSource blobs;
  private final BlobReaders readers;
  private final Ticker ticker;

  private volatile boolean hasAwaitedHistory;

  /**
   * @param applied the last entry that can be read in the store; committed, therefore
   * @param isReady whether the replica keeps up with its group
   * @param newest as {@link #newest(Deadline)}
   * @param emptyWrite commits an entry that changes no key
   * @param closing cancels running copies when the replica closes
   * @param blobs where the bytes of large values are
   * @param readers of this node, whose blobs are not deleted
   */
  public BackupSource(
      KvStateMachine stateMachine,
      RaftGroup log,
      CheckpointableStore store,
      Supplier<Commit> applied,
      BooleanSupplier isReady,
      Function<Deadline, CompletableFuture<Long>> newest,
      Function<Deadline, CompletableFuture<?>> emptyWrite,
      Cancellation closing,
      BlobSource blobs,
      BlobReaders readers,
      Ticker ticker) {
    this.stateMachine = stateMachine;
    this.log = log;
    this.store = store;
    this.applied = applied;
    this.isReady = isReady;
    this.newest = newest;
    this.emptyWrite = emptyWrite;
    this.closing = closing;
    this.blobs = blobs;
    this.readers = readers;
    this.ticker = ticker;
  }

  @Override
  public CompletableFuture<Long> newest(Deadline deadline) {
    return newest.apply(deadline);
  }

  /** Waits until this replica has applied all committed entries, also those that no read needs. */
  void catchUp(Deadline deadline) {
    var _ = Waiting.until(deadline, emptyWrite.apply(deadline), UnavailableException::new);
    var _ = Waiting.until(deadline, newest(deadline), UnavailableException::new);
  }

  @Override
  public Cancellation closing() {
    return closing;
  }

  @Override
  public boolean isReady() {
    return isReady.getAsBoolean();
  }

  /**
   * The first call waits briefly for a new group's id. During a rolling upgrade the group has no
   * id.
   */
  @Override
  public Lineage lineage() {
    Deadline deadline = ticker.deadline(HISTORY_TIMEOUT);
    Lineage lineage = Lineage.of(store);
    while (lineage.current().isEmpty()
        && !hasAwaitedHistory
        && !deadline.hasPassed()
        && !closing.isCancelled()) {
      ticker.pause(POLL_NANOS, "before a backup");
      lineage = Lineage.of(store);
    }
    hasAwaitedHistory = true;
    return lineage;
  }

  /** Holds a checkpoint of everything that this replica has applied by now. */
  private HeldCheckpoint checkpoint() {
    Lineage unusedLineage = lineage();
    try {
      var _ = Blocking.join(stateMachine.checkpoint(CHECKPOINT_TIMEOUT));
    } catch (CompletionException e) {
      Throwable cause = CompletionCause.of(e);
      if (closing.isCancelled()
          && cause instanceof StoreFailedException
          && cause.getCause() == null) {
        throw new CancelledException("the backup was cancelled, because its replica has closed");
      }
      throw cause instanceof KvException known
          ? known
          : new KvException("could not take a checkpoint for the backup", cause);
    }
    HeldCheckpoint held = stateMachine.holdCheckpoint(HOLDER);
    if (held == null) {
      throw new IllegalStateException(
          "internal error: the checkpoint taken for the backup no longer exists");
    }
    return held;
  }

  @Override
  public CheckpointExport.Source open() {
    BlobReaders.Reader reader = readers.begin(); // first, so that the referenced blobs stay
    try {
      return source(checkpoint(), reader);
    } catch (RuntimeException | Error e) {
      reader.close();
      throw e;
    }
  }

  @Override
  public CheckpointExport.Source open(Consumer<Hold> behind) {
    BlobReaders.Reader reader = readers.begin(); // first, so that the referenced blobs stay
    try {
      behind.accept(new Held(checkpoint()));
      // A second hold: the first hold stays, to retain the log after the checkpoint.
      return source(Objects.requireNonNull(stateMachine.holdCheckpoint(HOLDER)), reader);
    } catch (RuntimeException | Error e) {
      reader.close();
      throw e;
    }
  }

  /**
   * Asks for a checkpoint at or above an index, and waits a few seconds for it.
   *
   * @return whether the checkpoint exists
   */
  public boolean awaitCheckpoint(long index) {
    if (!hasCheckpoint(index)) {
      CompletableFuture<LogPosition> taken = stateMachine.checkpoint(CHECKPOINT_TIMEOUT);
      if (Waiting.untilDone(taken, ANSWER_SECONDS, ticker)) {
        LogPosition _ = Waiting.until(ticker.passed(), taken, UnavailableException::new);
      }
    }
    return hasCheckpoint(index);
  }

  private boolean hasCheckpoint(long index) {
    try (HeldCheckpoint held = stateMachine.holdCheckpoint(HOLDER)) {
      return held != null && held.index() >= index;
    }
  }

  /** The newest checkpoint, to be copied. */
  public CheckpointExport.Source newestCheckpoint() {
    HeldCheckpoint held = stateMachine.holdCheckpoint(HOLDER);
    if (held == null) {
      throw new UnavailableException(
          "cannot take a backup: the replica has no checkpoint yet", null);
    }
    return source(held, readers.begin());
  }

  private record Held(HeldCheckpoint checkpoint) implements Hold {

    @Override
    public void reached(long index) {
      checkpoint.reached(index);
    }

    @Override
    public void close() {
      checkpoint.close();
    }
  }

  private CheckpointExport.Source source(HeldCheckpoint held, BlobReaders.Reader reader) {
    try {
      CheckpointExport.Source files = CheckpointExport.source(held);
      return new CheckpointExport.Source() {
        @Override
        public byte[] manifest() throws IOException {
          return files.manifest();
        }

        @Override
        public InputStream open(String path) throws IOException {
          Optional<Blob> blob = BackupBlobs.blob(path);
          return blob.isPresent() ? BackupSource.this.open(blob.get()) : files.open(path);
        }

        @Override
        public Optional<Path> directory() {
          return files.directory();
        }

        @Override
        public void checkHeld() throws IOException {
          files.checkHeld();
        }

        @Override
        public void close() {
          reader.close();
          files.close();
        }
      };
    } catch (IOException e) {
      reader.close();
      held.close();
      throw new KvException("the backup failed: the replica's checkpoint cannot be read", e);
    }
  }

  @Override
  public InputStream open(Blob blob) {
    return new ByteArrayInputStream(
        blobs.find(blob, ticker.deadline(BLOB_TIMEOUT)).orElse(new byte[0]));
  }

  @Override
  public @Nullable Hold hold() {
    HeldCheckpoint held = stateMachine.holdCheckpoint(HOLDER);
    return held == null ? null : new Held(held);
  }

  @Override
  public Commit applied() {
    return applied.get();
  }

  @Override
  public boolean holds(LogPosition position) {
    return log.holds(position);
  }

  @Override
  public LogReplay.@Nullable Entry entry(long index) throws IOException {
    return log.entry(index);
  }
}
