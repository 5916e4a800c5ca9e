// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.fsm.wire.Replies;
import io.kvorum.fsm.wire.Reply;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The reply to an entry, as the state machine hands it to Ratis. Ratis gives the same object to the
 * proposer in this process, so its bytes are made only on demand.
 */
public record AppliedReply(Reply reply) implements Message {

  @Override
  public ByteString getContent() {
    return Replies.encode(reply);
  }
}
