// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.checkpoint.SentFiles;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/**
 * Sends a checkpoint to a follower, one part after the other, each when the previous part was
 * answered. So one part is in memory, however long the checkpoint is. The copy takes a connection
 * of its own, and no thread, so that neither entries nor heartbeats wait behind it.
 */
final class CheckpointCopy implements StreamObserver<InstallSnapshotReplyProto>, AutoCloseable {

  private final ManagedChannel channel;
  private final Iterator<InstallSnapshotRequestProto> parts;
  private final CompletableFuture<InstallSnapshotReplyProto> end = new CompletableFuture<>();
  private final StreamObserver<InstallSnapshotRequestProto> stream;
  private volatile long sentNanos;

  /**
   * Begins to send.
   *
   * @param channel to the follower; closed with this
   * @param parts of the checkpoint; each part is made on demand
   */
  CheckpointCopy(ManagedChannel channel, Iterator<InstallSnapshotRequestProto> parts) {
    this.channel = channel;
    this.parts = parts;
    this.stream = RaftServerProtocolServiceGrpc.newStub(channel).installSnapshot(this);
    sendNext();
  }

  /** These parts; one that ends a damaged file throws instead. */
  static Iterator<InstallSnapshotRequestProto> verified(
      Iterator<InstallSnapshotRequestProto> parts, SentFiles sent) {
    return mapped(
        parts,
        part -> {
          try {
            for (FileChunkProto chunk : part.getSnapshotChunk().getFileChunksList()) {
              sent.verify(chunk.getData().asReadOnlyByteBuffer(), chunk.getDone());
            }
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return part;
        });
  }

  /** Changes each part only when it is taken. A stream's iterator would do that in hasNext. */
  static <T> Iterator<T> mapped(Iterator<T> parts, UnaryOperator<T> change) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return parts.hasNext();
      }

      @Override
      public T next() {
        return change.apply(parts.next());
      }
    };
  }

  /**
   * The last answer: that the follower has installed the checkpoint, holds it already, or refuses
   * it. Fails when the follower cannot be reached, or the checkpoint cannot be read.
   */
  CompletableFuture<InstallSnapshotReplyProto> end() {
    return end;
  }

  /** How long the part that was sent last has had no answer. */
  long waitingMillis() {
    return TimeUnit.NANOSECONDS.toMillis(Ticker.SYSTEM.nanos() - sentNanos);
  }

  private void sendNext() {
    try {
      InstallSnapshotRequestProto part = parts.next();
      sentNanos = Ticker.SYSTEM.nanos();
      stream.onNext(part);
    } catch (RuntimeException e) { // a file cannot be read, or the stream has ended meanwhile
      end.completeExceptionally(e);
    }
  }

  @Override
  public void onNext(InstallSnapshotReplyProto answer) {
    if (answer.getResult() == InstallSnapshotResult.SUCCESS && parts.hasNext()) {
      sendNext();
    } else { // the follower has everything, or takes no more
      stream.onCompleted();
      end.complete(answer);
    }
  }

  @Override
  public void onError(Throwable t) {
    end.completeExceptionally(t);
  }

  @Override
  public void onCompleted() {
    end.completeExceptionally(
        new IllegalStateException("could not send the checkpoint: the follower closed the stream"));
  }

  /** Cancels the copy, unless it has ended. */
  @Override
  public void close() {
    boolean hasEnded = end.isDone() && !end.isCompletedExceptionally();
    var _ = hasEnded ? channel.shutdown() : channel.shutdownNow();
  }
}
