// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import io.kvorum.fsm.ProposalGate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A command whose sender does not mind whether it went into the log. */
record MaintenanceCommand(ByteString command, long clockHint) implements ProposalGate {

  @Override
  public ByteString getContent() {
    return command;
  }

  @Override
  public void pass() {
    // Nothing depends on this outcome: work that is still due is proposed again.
  }
}
