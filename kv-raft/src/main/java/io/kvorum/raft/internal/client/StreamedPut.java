// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.Request;
import java.util.List;

/**
 * The key that receives a value that comes as a stream.
 *
 * @param put the key and its expiry; its value is ignored
 * @param move as in {@link Request.Received}; 0: a user writes the value
 */
record StreamedPut(Mutation.Put put, long move) implements StreamTarget {

  @Override
  public Request whole(byte[] value) {
    List<Mutation> mutations =
        List.of(new Mutation.Put(put.key(), value, put.expireAt(), put.timeToLiveMillis()));
    return move == 0 ? new Request.Write(mutations) : new Request.Received(move, mutations);
  }

  @Override
  public Request finish(long upload, long pieces, long length, int checksum) {
    return new Request.FinishUpload(
        upload, put.key(), pieces, length, checksum, put.expireAt(), put.timeToLiveMillis(), move);
  }
}
