// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.junit.jupiter.api.Test;

/** A stream that breaks off is news, unless the closing of a replica breaks it off. */
class BrokenStreamsTest {

  @Test
  void ofAServerThatClosesAreNoErrors() {
    assertThat(told(true, RaftServerProtocolServiceGrpc.getInstallSnapshotMethod())).isEqualTo(1);
    assertThat(told(false, RaftServerProtocolServiceGrpc.getInstallSnapshotMethod())).isZero();
  }

  @Test
  void ofALeaderThatEndsItsAppendsAreNoErrors() {
    assertThat(told(true, RaftServerProtocolServiceGrpc.getAppendEntriesMethod())).isZero();
  }

  /* How often Ratis, which would warn, hears of it. */
  private static <Q, A> int told(boolean alive, MethodDescriptor<Q, A> method) {
    RaftGroupId group = RaftGroupId.randomId();
    AppendSequencer appends = new AppendSequencer(1);
    appends.add(group, (copy, bytes, last) -> {});
    appends.connect(
        group,
        new IdleLog() {
          @Override
          public boolean isAlive() {
            return alive;
          }
        });
    AtomicInteger told = new AtomicInteger();
    appends
        .interceptCall(
            new SilentCall<>(method, /* isCancelled= */ true),
            new Metadata(),
            (call, headers) ->
                new ServerCall.Listener<Q>() {
                  @Override
                  public void onCancel() {
                    told.incrementAndGet();
                  }
                })
        .onCancel();
    return told.get();
  }
}
