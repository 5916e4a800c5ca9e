// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An append counts as lost only if it stays under way while the log has nothing to do. */
final class LostAppendTest extends IdleLog {

  private final AppendSequencer sequencer = new AppendSequencer(1_000);
  private final RaftGroupId group = RaftGroupId.randomId();
  private int underWay = 1;
  private long last = 7;
  private long fsynced = lastIndex();

  @BeforeEach
  void connect() {

    sequencer.add(group, (copy, bytes, last) -> {});
    sequencer.connect(group, this);
  }

  private boolean isLostAfter(int polls) {
    boolean isLost = false;
    for (int i = 0; i < polls; i++) {
      isLost |= sequencer.pollForLostEnd();
    }
    return isLost;
  }

  @Test
  void anAppendThatOutlastsItsFsyncIsLost() {
    assertThat(isLostAfter(AppendSequencer.MAX_IDLE_POLLS - 1)).isFalse();
    assertThat(isLostAfter(1)).isTrue();
  }

  @Test
  void anAppendMayWaitForASlowDisk() {
    fsynced--;
    assertThat(isLostAfter(100)).isFalse();
  }

  @Test
  void anAppendMayWaitForASlowCut() {
    fsynced++;
    assertThat(isLostAfter(100)).isFalse();
  }

  @Test
  void appendsThatEndDoNotAddUp() {
    for (int i = 0; i < 3; i++) {
      underWay = 1;
      assertThat(isLostAfter(AppendSequencer.MAX_IDLE_POLLS - 1)).isFalse();
      underWay = 0;
      assertThat(isLostAfter(1)).isFalse();
    }
  }

  @Test
  void aBusyFollowerIsSoundAlthoughEachPollMeetsAnAppend() {
    underWay = 0;
    assertThat(isLostBesideAppends(100)).isFalse();
  }

  @Test
  void aLostAppendIsFoundWhileTheLogGrows() {
    assertThat(isLostBesideAppends(AppendSequencer.MAX_IDLE_POLLS)).isTrue();
  }

  /* Each poll falls between the fsync of an append and its end. */
  private boolean isLostBesideAppends(int polls) {
    ServerCall.Listener<AppendEntriesRequestProto> stream =
        sequencer.interceptCall(
            new SilentCall<>(
                RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), /* isCancelled= */ false),
            new Metadata(),
            (call, headers) -> new ServerCall.Listener<>() {});
    boolean isLost = false;
    for (int i = 0; i < polls; i++) {
      stream.onMessage(
          AppendEntriesRequestProto.newBuilder()
              .setServerRequest(
                  RaftRpcRequestProto.newBuilder()
                      .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group)))
              .addEntries(LogEntryProto.newBuilder().setIndex(last + 1))
              .build());
      isLost |= sequencer.pollForLostEnd();
      underWay--;
    }
    return isLost;
  }

  @Override
  public int appendsUnderWay() {
    return underWay;
  }

  @Override
  public long fsyncedIndex() {
    return fsynced;
  }

  @Override
  public long lastIndex() {
    return last;
  }

  @Override
  public void append(AppendEntriesRequestProto append, Consumer<AppendEntriesRequestProto> ratis) {
    underWay++;
    last = append.getEntries(0).getIndex();
    fsynced = last;
  }
}
