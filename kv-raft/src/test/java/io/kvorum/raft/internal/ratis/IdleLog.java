// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.protocol.TermIndex;

/** An empty log that takes no message. A test overrides the answers that it needs. */
class IdleLog implements AppendSequencer.Log {

  @Override
  public void append(AppendEntriesRequestProto append, Consumer<AppendEntriesRequestProto> ratis) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void install(
      InstallSnapshotRequestProto part,
      BiConsumer<InstallSnapshotRequestProto, CompletableFuture<?>> ratis) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean stand(Runnable ratis) {
    return false;
  }

  @Override
  public long term() {
    return 0;
  }

  @Override
  public long lastIndex() {
    return -1;
  }

  @Override
  public long fsyncedIndex() {
    return -1;
  }

  @Override
  public long truncatedUpTo() {
    return -1;
  }

  @Override
  public boolean holds(TermIndex entry) {
    return false;
  }

  @Override
  public int appendsUnderWay() {
    return 0;
  }

  @Override
  public boolean isElectionEnding() {
    return false;
  }

  @Override
  public boolean follows(long term) {
    return false;
  }

  @Override
  public boolean isAlive() {
    return true;
  }
}
