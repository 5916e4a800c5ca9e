// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.List;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The mutations of a write that may be submitted again after its call has returned. The first
 * submission encodes the caller's arrays, and later ones decode those bytes. So an asynchronous
 * write needs no copy of its own. One attempt at a time.
 */
final class PlainWrite {

  private volatile Supplier<List<Mutation>> mutations;

  PlainWrite(List<Mutation> given) {
    this.mutations = () -> given;
  }

  List<Mutation> mutations() {
    return mutations.get();
  }

  /** Copies, for the body of a transaction that may run later. */
  List<Mutation> copies() {
    List<Mutation> copies = GroupWrites.copies(mutations());
    mutations = () -> copies;
    return copies;
  }

  GroupWrites.Submitted submit(GroupWrites writes, Deadline deadline) {
    List<Mutation> own = mutations();
    Preconditions.notNull(own, "mutations");
    if (own.isEmpty()) {
      throw new InvalidArgumentException("a write needs at least one mutation");
    }
    writes.check(own);
    Request request = new Request.Write(own);
    ByteString encoded = Commands.request(request);
    mutations = () -> ((Request.Write) Commands.decodeRequest(encoded.toByteArray())).mutations();
    return writes.submit(request, encoded, deadline);
  }
}
