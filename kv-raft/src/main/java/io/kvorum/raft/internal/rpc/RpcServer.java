// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.rpc;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.legacy.LegacyServer;
import io.kvorum.raft.internal.protocol.Addressed;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.Refusal;
import io.kvorum.raft.internal.protocol.Status;
import io.kvorum.raft.internal.protocol.Wire;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.tls.PeerIdentity;
import java.io.IOException;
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

/**
 * The endpoint at which other replicas ask this replica: a service of the server that Raft listens
 * with.
 */
public final class RpcServer {

  /** The name of the service. */
  public static final String SERVICE = PeerProtocol.SERVICE;

  /* For each peer: one message is in transit while another is written. */
  private static final int BULK_MESSAGES = 2;

  private final BiFunction<ByteString, PeerIdentity, CompletableFuture<ByteString>> answers;

  /** Answers messages as they are, with futures that never fail. */
  RpcServer(BiFunction<ByteString, PeerIdentity, CompletableFuture<ByteString>> answers) {
    this.answers = answers;
  }

  /** Answers requests. Any thread, several at once; it must not block. */
  public interface Handler {

    /** An exception of this method or of its future goes to the sender as a {@link Status}. */
    CompletableFuture<PeerAnswer> answer(Addressed request, PeerIdentity sender);
  }

  /** Decodes each request once, and answers in its version of the protocol. */
  public static RpcServer of(Handler handler) {
    return new RpcServer((message, sender) -> answer(message, sender, handler));
  }

  private static CompletableFuture<ByteString> answer(
      ByteString message, PeerIdentity sender, Handler handler) {
    boolean isCurrent = Wire.isCurrent(message);
    try {
      return isCurrent
          ? handle(Wire.decodeRequest(message), sender, handler).thenApply(Wire::encode)
          : LegacyServer.answer(
              message, request -> handle(request, sender, handler), Scheduler.SYSTEM);
    } catch (IOException | InvalidArgumentException e) {
      String why = DiskError.reason(e);
      return CompletableFuture.completedFuture(
          isCurrent
              ? Wire.encode(new PeerAnswer.Refused(Refusal.INVALID, why))
              : LegacyServer.refuse(why));
    }
  }

  private static CompletableFuture<PeerAnswer> handle(
      Addressed request, PeerIdentity sender, Handler handler) {
    try {
      return handler.answer(request, sender).exceptionally(PeerAnswer.Refused::of);
    } catch (RuntimeException e) {
      return CompletableFuture.completedFuture(PeerAnswer.Refused.of(e));
    }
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

  /* Called by the network's own thread, without a switch to a thread that may wait. */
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
    // Once this handler is set, a message to a stream that is gone is dropped without an exception.
    out.setOnCancelHandler(() -> {});
    if (isBulk) {
      out.disableAutoRequest(); // the next message is taken when one is answered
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
        // The asker is gone, and no caller waits for the pending answers.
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
