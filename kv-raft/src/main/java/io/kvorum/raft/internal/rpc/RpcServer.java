// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.rpc;

import io.kvorum.raft.internal.tls.PeerIdentity;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/** Where other replicas ask this one: a service of the server that Raft listens with. */
public final class RpcServer {

  /** The name of the service. */
  public static final String SERVICE = PeerProtocol.SERVICE;

  /* Of each peer: one on its way while one is written. */
  private static final int BULK_MESSAGES = 2;

  private final BiFunction<ByteString, PeerIdentity, CompletableFuture<ByteString>> answers;

  /**
   * @param answers answers a request of somebody; any thread, several at once; it must not block,
   *     nor may its futures fail
   */
  public RpcServer(BiFunction<ByteString, PeerIdentity, CompletableFuture<ByteString>> answers) {
    this.answers = answers;
  }

  /** Adds the service to a server; returns the builder. */
  public NettyServerBuilder addTo(NettyServerBuilder builder) {
    return builder
        .callExecutor(new QuickOnes())
        .addService(
            ServerServiceDefinition.builder(PeerProtocol.SERVICE)
                .addMethod(PeerProtocol.QUICK, this::open)
                .addMethod(PeerProtocol.BULK, this::open)
                .addMethod(PeerProtocol.WORK, this::open)
                .build());
  }

  /* Called by the network's own thread, without a change to one that may wait. */
  private static final class QuickOnes implements ServerCallExecutorSupplier {
    @Override
    public <Q, A> @Nullable Executor getExecutor(ServerCall<Q, A> call, Metadata metadata) {
      return call.getMethodDescriptor()
              .getFullMethodName()
              .equals(PeerProtocol.QUICK.getFullMethodName())
          ? Runnable::run
          : null; // the server's own
    }
  }

  private ServerCall.Listener<Envelope> open(
      ServerCall<Envelope, Envelope> call, Metadata headers) {
    PeerIdentity sender = PeerIdentity.of(call.getAttributes());
    boolean isBulk = call.getMethodDescriptor().equals(PeerProtocol.BULK);
    ServerCalls.BidiStreamingMethod<Envelope, Envelope> stream =
        out -> opened((ServerCallStreamObserver<Envelope>) out, sender, isBulk);
    return ServerCalls.asyncBidiStreamingCall(stream).startCall(call, headers);
  }

  private StreamObserver<Envelope> opened(
      ServerCallStreamObserver<Envelope> out, PeerIdentity sender, boolean isBulk) {
    // Once it is set, what is sent to a stream that is gone is dropped without an exception.
    out.setOnCancelHandler(() -> {});
    if (isBulk) {
      out.disableAutoRequest(); // the next one is taken when one is answered
      out.request(BULK_MESSAGES);
    }
    return new StreamObserver<>() {
      @Override
      public void onNext(Envelope request) {
        CompletableFuture<Void> unused =
            answers
                .apply(request.message(), sender)
                .thenAccept(
                    answer -> {
                      synchronized (out) {
                        out.onNext(new Envelope(request.number(), answer));
                        if (isBulk) {
                          out.request(1);
                        }
                      }
                    });
      }

      @Override
      public void onError(Throwable error) {
        // The asker is gone, and nobody waits for what is under way.
      }

      @Override
      public void onCompleted() {
        synchronized (out) {
          out.onCompleted();
        }
      }
    };
  }
}
