// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.wire.Blob;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collection;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * A long step of a backup, check or restore, whose progress the kv command shows. The observer is
 * bound to the calling thread, so that the public calls need no parameter for it. One thread.
 *
 * @param progress takes each number of units that are done
 */
public record Stage(LongConsumer progress, Runnable end) implements AutoCloseable {

  /** The total of a stage whose size is not known. */
  public static final long UNKNOWN = -1;

  private static final ScopedValue<Observer> OBSERVER = ScopedValue.newInstance();
  private static final Observer NOBODY = (task, unit, total) -> new Stage(units -> {}, () -> {});

  /** Shows stages. Those of several groups may run at once. */
  public interface Observer {
    Stage begin(String task, String unit, long total);
  }

  /** Runs a call, and reports its stages. */
  public static <T> T observe(Observer observer, Supplier<T> call) {
    return ScopedValue.where(OBSERVER, observer).call(call::get);
  }

  /** The task of a new thread, whose stages go to the observer of the calling thread. */
  public static Runnable observed(Runnable task) {
    Observer observer = OBSERVER.orElse(NOBODY);
    return () -> ScopedValue.where(OBSERVER, observer).run(task);
  }

  public static Stage begin(String task, String unit, long total) {
    return (total == 0 ? NOBODY : OBSERVER.orElse(NOBODY)).begin(task, unit, total);
  }

  public static Stage ofFiles(String task, List<CheckpointExport.Listed> files) {
    return begin(task, "bytes", files.stream().mapToLong(CheckpointExport.Listed::bytes).sum());
  }

  public static Stage ofBlobs(String task, Collection<Blob> blobs) {
    return begin(task + " large values", "bytes", blobs.stream().mapToLong(Blob::length).sum());
  }

  /** To be called between two units of work. */
  public static void checkNotCancelled(Cancellation cancel) {
    if (cancel.isCancelled()) {
      throw new CancelledException("the backup was aborted");
    }
  }

  /** Counts the bytes that a buffer reads from a stream. */
  public InputStream counting(InputStream content) {
    return new FilterInputStream(content) {
      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        int count = in.read(target, offset, length);
        advance(Math.max(count, 0));
        return count;
      }
    };
  }

  /** Adds to the number of units that are done. */
  public void advance(long units) {
    progress.accept(units);
  }

  @Override
  public void close() {
    end.run();
  }
}
