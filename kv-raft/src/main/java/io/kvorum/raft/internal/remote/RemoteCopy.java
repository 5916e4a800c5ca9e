// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.fsm.checkpoint.CheckpointExport;
import java.io.InputStream;

/** A checkpoint of a replica elsewhere. */
final class RemoteCopy implements CheckpointExport.Source {

  private final RemoteReplica replica;
  private final long number;
  private final byte[] manifest;
  private final Runnable eachPart;

  RemoteCopy(RemoteReplica replica, long number, byte[] manifest, Runnable eachPart) {
    this.replica = replica;
    this.number = number;
    this.manifest = manifest;
    this.eachPart = eachPart;
  }

  @Override
  public byte[] manifest() {
    return manifest;
  }

  @Override
  public InputStream open(String path) {
    return new PagedStream(
        offset -> {
          eachPart.run();
          return replica.part(number, path, offset);
        },
        () -> {});
  }

  @Override
  public void close() {
    replica.done(number);
  }
}
