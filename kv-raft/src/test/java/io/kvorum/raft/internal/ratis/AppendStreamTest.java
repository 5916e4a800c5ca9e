// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Over a real connection, to a follower that answers as the test says. */
@Timeout(60)
final class AppendStreamTest {

  private static final AppendEntriesRequestProto BEAT =
      AppendEntriesRequestProto.getDefaultInstance();
  private static final AppendEntriesReplyProto YES = AppendEntriesReplyProto.getDefaultInstance();

  private final BlockingQueue<StreamObserver<AppendEntriesReplyProto>> streams =
      new LinkedBlockingQueue<>();
  private final Server follower = listen();
  private final ManagedChannel channel =
      GrpcNetwork.channel("127.0.0.1:" + follower.getPort(), 1024, null);
  private final AppendStream stream = new AppendStream("n2", () -> channel, answer -> {}, () -> {});

  private Server listen() {
    try {
      return NettyServerBuilder.forAddress(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .addService(
              new RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase() {
                @Override
                public StreamObserver<AppendEntriesRequestProto> appendEntries(
                    StreamObserver<AppendEntriesReplyProto> answers) {
                  streams.add(answers);
                  return new StreamObserver<>() {
                    @Override
                    public void onNext(AppendEntriesRequestProto message) {}

                    @Override
                    public void onError(Throwable t) {}

                    @Override
                    public void onCompleted() {}
                  };
                }
              })
          .build()
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    follower.shutdownNow();
  }

  @Test
  void aMessageWithoutAnAnswerBreaksItAndTheNextWaitIsLonger() throws Exception {
    stream.send(BEAT, 0);
    var _ = streams.take();
    assertThat(stream.hasBroken(SECONDS.toNanos(3))).isFalse();
    assertThat(stream.hasBroken(SECONDS.toNanos(4))).isTrue();
    assertThat(stream.pauseNanos(SECONDS.toNanos(4))).isPositive();

    stream.send(BEAT, SECONDS.toNanos(10));
    assertThat(stream.hasBroken(SECONDS.toNanos(16))).isFalse();

    streams.take().onNext(YES);
    await().until(() -> stream.poll(SECONDS.toNanos(16)) != null);
    assertThat(stream.hasBroken(SECONDS.toNanos(1_000))).as("nothing is owed").isFalse();
  }

  @Test
  void aFollowerThatIsBackEndsThePauseAndTheBackoffBeginsAnew() {
    for (int i = 0; i < 10; i++) {
      stream.fail(0);
    }
    assertThat(stream.pauseNanos(0)).isGreaterThan(100_000_000);

    stream.endPause();
    assertThat(stream.pauseNanos(0)).isZero();
    stream.fail(0);
    assertThat(stream.pauseNanos(0)).isBetween(1L, 8_000_000L);
  }

  @Test
  void aLongMessageGetsTimeForASlowLink() {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder();
    entry.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFrom(new byte[640_000]));

    stream.send(BEAT.toBuilder().addEntries(entry).build(), 0);

    assertThat(stream.hasBroken(SECONDS.toNanos(12))).isFalse();
    assertThat(stream.hasBroken(SECONDS.toNanos(14))).isTrue();
  }

  @Test
  void onlyALongMessageWithoutAnAnswerExplainsAStall() throws Exception {
    stream.send(BEAT, 0);
    assertThat(stream.isSending(SECONDS.toNanos(1))).isFalse();

    LogEntryProto.Builder entry = LogEntryProto.newBuilder();
    entry.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFrom(new byte[640_000]));
    stream.send(BEAT.toBuilder().addEntries(entry).build(), 0);
    assertThat(stream.isSending(0)).isFalse();
    assertThat(stream.isSending(SECONDS.toNanos(9))).isTrue();
    assertThat(stream.isSending(SECONDS.toNanos(11))).isFalse();

    var answers = streams.take();
    for (int i = 0; i < 2; i++) {
      answers.onNext(YES);
      await().until(() -> stream.poll(0) != null);
    }
    assertThat(stream.isSending(SECONDS.toNanos(9))).isFalse();
  }

  @Test
  void itsEndIsToldOnce() throws Exception {
    stream.send(BEAT, 0);

    streams.take().onCompleted();

    await().until(() -> stream.hasBroken(0));
    assertThat(stream.hasBroken(0)).isFalse();
  }

  @Test
  void itLeavesAConnectionThatWasReplaced() {
    stream.send(BEAT, 0);

    channel.shutdown();

    assertThat(stream.hasBroken(0)).isTrue();
  }
}
