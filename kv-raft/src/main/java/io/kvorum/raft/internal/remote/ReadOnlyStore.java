// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.ConflictClass;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.SyncMode;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The store of a group that has no replica here, as far as only a replica can do something. */
abstract class ReadOnlyStore implements CheckpointableStore {

  private static StoreFailedException notHere() {
    return new StoreFailedException(
        "the group lives on other nodes: it can only be read here", null);
  }

  @Override
  public OptionalLong latestCommitTs(byte[] key) {
    throw notHere();
  }

  @Override
  public Map<ConflictClass, Long> writeConflictCounts() {
    throw notHere();
  }

  @Override
  public void putAt(byte[] key, byte[] value, long commitTs, long expireAt) {
    throw notHere();
  }

  @Override
  public void deleteAt(byte[] key, long commitTs) {
    throw notHere();
  }

  @Override
  public boolean expireAt(byte[] key, long expireAt, long commitTs) {
    throw notHere();
  }

  @Override
  public void applyMutations(
      List<Mutation> mutations, List<byte[]> readKeys, long startTs, long commitTs) {
    throw notHere();
  }

  @Override
  public void deletePrefixAt(byte[] prefix, byte @Nullable [] excludePrefix, long commitTs) {
    throw notHere();
  }

  @Override
  public void setMinRetainedTs(long ts) {
    throw notHere();
  }

  @Override
  public void applyMutationsRaft(
      LogPosition position,
      List<Mutation> mutations,
      List<byte[]> readKeys,
      long startTs,
      long commitTs) {
    throw notHere();
  }

  @Override
  public void deletePrefixAtRaft(
      LogPosition position, byte[] prefix, byte @Nullable [] excludePrefix, long commitTs) {
    throw notHere();
  }

  @Override
  public RaftBatch openRaftBatch() {
    throw notHere();
  }

  @Override
  public LogPosition appliedPosition() {
    throw notHere();
  }

  @Override
  public void compact(long minTs, Cancellation cancel) {
    throw notHere();
  }

  @Override
  public MvccSnapshot snapshot() {
    throw notHere();
  }

  @Override
  public void restore(InputStream in) {
    throw notHere();
  }

  @Override
  public SyncMode syncMode() {
    throw notHere();
  }

  @Override
  public OptionalLong nextGarbageTs(long ts) {
    throw notHere();
  }

  @Override
  public LogPosition checkpoint(Path dir) {
    throw notHere();
  }

  @Override
  public void installCheckpoint(Path dir) {
    throw notHere();
  }

  @Override
  public LogPosition durablePosition() {
    throw notHere();
  }

  @Override
  public void onFailure(Consumer<StoreFailedException> listener) {
    throw notHere();
  }

  @Override
  public void close() {}
}
