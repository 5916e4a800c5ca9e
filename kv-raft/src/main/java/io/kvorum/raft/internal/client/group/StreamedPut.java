// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The key that receives a value that comes as a stream.
 *
 * @param put the key and its expiry; its value is ignored
 * @param move as in {@link Request.Received}; 0: a user writes the value
 * @param unchangedSince asked when the stream has ended; see {@code KvClient.putStreamIfUnchanged}.
 *     Null: the key may have any version
 * @param buffered see {@link GroupWrites#stream}
 */
record StreamedPut(
    Mutation.Put put, long move, @Nullable LongSupplier unchangedSince, Consumer<byte[]> buffered)
    implements StreamTarget {

  @Override
  public void onBuffered(byte[] value) {
    buffered.accept(value);
  }

  @Override
  public Request whole(byte[] value) {
    List<Mutation> mutations =
        List.of(new Mutation.Put(put.key(), value, put.expireAt(), put.timeToLiveMillis()));
    if (unchangedSince != null) {
      return new Request.OnePhase(
          new TransactionRequest(unchangedSince.getAsLong(), mutations, List.of(), List.of()));
    }
    return move == 0 ? new Request.Write(mutations) : new Request.Received(move, mutations);
  }

  @Override
  public Request finish(long upload, long pieces, long length, int checksum) {
    return new Request.FinishUpload(
        upload,
        put.key(),
        pieces,
        length,
        checksum,
        put.expireAt(),
        put.timeToLiveMillis(),
        move,
        unchangedSince == null ? 0 : unchangedSince.getAsLong());
  }
}
