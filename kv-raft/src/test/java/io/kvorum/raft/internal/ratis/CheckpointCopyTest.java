// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A follower that answers when the test says so. */
@Timeout(60)
final class CheckpointCopyTest {

  private static final int PARTS = 5;

  private final BlockingQueue<StreamObserver<InstallSnapshotReplyProto>> asked =
      new LinkedBlockingQueue<>();
  private final AtomicInteger made = new AtomicInteger();
  private final CountDownLatch brokenOff = new CountDownLatch(1);
  private volatile boolean unreadable;

  @SuppressWarnings("NullAway.Init")
  private Server follower;

  @SuppressWarnings("NullAway.Init")
  private CheckpointCopy copy;

  @BeforeEach
  void start() throws Exception {
    follower =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Follower())
            .build()
            .start();
    copy =
        new CheckpointCopy(
            ManagedChannelBuilder.forAddress("127.0.0.1", follower.getPort())
                .usePlaintext()
                .build(),
            new Parts());
  }

  @AfterEach
  void stop() {
    copy.close();
    follower.shutdownNow();
  }

  /** So the leader's memory does not depend on how much there is to copy. */
  @Test
  void aPartIsMadeWhenTheOneBeforeWasAnswered() throws Exception {
    for (int i = 1; i <= PARTS; i++) {
      StreamObserver<InstallSnapshotReplyProto> answer = next();
      assertThat(made).hasValue(i);
      assertThat(copy.end()).isNotDone();
      answer.onNext(answer(InstallSnapshotResult.SUCCESS));
    }
    assertThat(copy.end()).succeedsWithin(Duration.ofSeconds(30));
    assertThat(made).hasValue(PARTS);
  }

  @Test
  void aFollowerThatHoldsItAlreadyGetsNoMoreOfIt() throws Exception {
    next().onNext(answer(InstallSnapshotResult.ALREADY_INSTALLED));
    assertThat(copy.end())
        .succeedsWithin(Duration.ofSeconds(30))
        .extracting(InstallSnapshotReplyProto::getResult)
        .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
    assertThat(made).hasValue(1);
  }

  @Test
  void aFollowerThatGoesAwayOrEndsTheStreamEndsIt() throws Exception {
    next().onCompleted();
    assertThat(copy.end()).failsWithin(Duration.ofSeconds(30));
    try (CheckpointCopy other =
        new CheckpointCopy(
            ManagedChannelBuilder.forAddress("127.0.0.1", follower.getPort())
                .usePlaintext()
                .build(),
            new Parts())) {
      next();
      follower.shutdownNow();
      assertThat(other.end()).failsWithin(Duration.ofSeconds(30));
    }
  }

  /* Else the follower would wait for the rest, and its connection stay open. */
  @Test
  void oneThatCannotBeReadIsBrokenOff() throws Exception {
    unreadable = true;
    next().onNext(answer(InstallSnapshotResult.SUCCESS));
    assertThat(copy.end()).failsWithin(Duration.ofSeconds(30));
    copy.close();
    assertThat(brokenOff.await(30, TimeUnit.SECONDS)).isTrue();
  }

  private StreamObserver<InstallSnapshotReplyProto> next() throws InterruptedException {
    StreamObserver<InstallSnapshotReplyProto> next = asked.poll(30, TimeUnit.SECONDS);
    assertThat(next).isNotNull();
    return next;
  }

  private static InstallSnapshotReplyProto answer(InstallSnapshotResult result) {
    return InstallSnapshotReplyProto.newBuilder().setResult(result).build();
  }

  private final class Parts implements Iterator<InstallSnapshotRequestProto> {

    private int left = PARTS;

    @Override
    public boolean hasNext() {
      return left > 0;
    }

    @Override
    public InstallSnapshotRequestProto next() {
      if (unreadable) {
        throw new IllegalStateException("as the test wants");
      }
      left--;
      made.incrementAndGet();
      return InstallSnapshotRequestProto.getDefaultInstance();
    }
  }

  private final class Follower extends RaftServerProtocolServiceImplBase {

    @Override
    public StreamObserver<InstallSnapshotRequestProto> installSnapshot(
        StreamObserver<InstallSnapshotReplyProto> answers) {
      return new StreamObserver<>() {
        @Override
        public void onNext(InstallSnapshotRequestProto part) {
          asked.add(answers);
        }

        @Override
        public void onError(Throwable t) {
          brokenOff.countDown();
        }

        @Override
        public void onCompleted() {}
      };
    }
  }
}
