// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Status;
import io.kvorum.raft.internal.net.protocol.Wire;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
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

  /** A stream takes no further request while this many answers are unsent. */
  private static final int UNSENT_ANSWERS = 1_024;

  /** A connection is pinged after this silence, and ends after as much again. */
  private static final long SILENCE_SECONDS = 30;

  private final Function<PeerIdentity, ? extends Connection> accept;

  /**
   * Decodes each request once.
   *
   * @param accept is called for each stream; the streams of a peer end together
   */
  public RpcServer(Function<PeerIdentity, ? extends Connection> accept) {
    this.accept = accept;
  }

  /** Answers requests. Any thread, several at once; it must not block. */
  public interface Handler {

    /** An exception of this method or of its future goes to the sender as a {@link Status}. */
    CompletableFuture<PeerAnswer> answer(Addressed request, PeerIdentity sender);
  }

  /** For a handler that keeps nothing for a connection. */
  public static RpcServer of(Handler handler) {
    return new RpcServer(sender -> (Connection) request -> handler.answer(request, sender));
  }

  /** Answers an encoded request, for any transport. The future never fails. */
  public static CompletableFuture<ByteString> answer(ByteString message, Connection connection) {
    try {
      return handle(Wire.decodeRequest(message), connection).thenApply(Wire::encode);
    } catch (IOException | InvalidArgumentException e) {
      String why = DiskError.reason(e);
      return CompletableFuture.completedFuture(
          Wire.encode(new PeerAnswer.Refused(StatusProto.Type.INVALID_ARGUMENT, why)));
    }
  }

  private static CompletableFuture<PeerAnswer> handle(Addressed request, Connection connection) {
    try {
      return connection.answer(request).exceptionally(PeerAnswer.Refused::of);
    } catch (RuntimeException e) {
      return CompletableFuture.completedFuture(PeerAnswer.Refused.of(e));
    }
  }

  /**
   * Adds the service to a server; returns the builder.
   *
   * @param quick full names of other services' methods that the network's own thread calls
   */
  public NettyServerBuilder addTo(NettyServerBuilder builder, String... quick) {
    EventLoopShutdown.prepare();
    return builder
        .keepAliveTime(SILENCE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(SILENCE_SECONDS, TimeUnit.SECONDS)
        .callExecutor(new QuickOnes(Set.of(quick)))
        .addService(
            ServerServiceDefinition.builder(PeerProtocol.SERVICE)
                .addMethod(PeerProtocol.QUICK, this::open)
                .addMethod(PeerProtocol.BULK, this::open)
                .addMethod(PeerProtocol.WORK, this::open)
                .build());
  }

  /* Called by the network's own thread, without a switch to a thread that may wait. */
  private record QuickOnes(Set<String> others) implements ServerCallExecutorSupplier {
    @Override
    public <Q, A> @Nullable Executor getExecutor(ServerCall<Q, A> call, Metadata metadata) {
      String method = call.getMethodDescriptor().getFullMethodName();
      return method.equals(PeerProtocol.QUICK.getFullMethodName())
              || metadata.containsKey(PeerProtocol.BRIEF)
              || others.contains(method)
          ? Runnable::run
          : null; // the server's own
    }
  }

  private ServerCall.Listener<Envelope> open(
      ServerCall<Envelope, Envelope> call, Metadata headers) {
    PeerIdentity sender = PeerIdentity.of(call.getAttributes());
    boolean isBulk = call.getMethodDescriptor().equals(PeerProtocol.BULK);
    ServerCalls.BidiStreamingMethod<Envelope, Envelope> stream =
        out ->
            new Stream((ServerCallStreamObserver<Envelope>) out, accept.apply(sender), isBulk)
                .open();
    return ServerCalls.asyncBidiStreamingCall(stream).startCall(call, headers);
  }

  /** Adapts one stream to its connection. */
  private static final class Stream implements StreamObserver<Envelope> {

    private final ServerCallStreamObserver<Envelope> out;
    private final Connection connection;
    private final boolean isBulk;

    // guarded by this; gRPC tells only whether nearly all is sent, so these count since then
    private long unsentBytes;
    private int unsentAnswers;
    private int withheld; // requests that are taken once the answers are sent

    Stream(ServerCallStreamObserver<Envelope> out, Connection connection, boolean isBulk) {
      this.out = out;
      this.connection = connection;
      this.isBulk = isBulk;
    }

    Stream open() {
      // With this handler, a message to a stream that is gone is dropped without an exception.
      out.setOnCancelHandler(connection::end);
      out.setOnReadyHandler(this::resumeIfSent);
      out.disableAutoRequest();
      out.request(isBulk ? BULK_MESSAGES : 1);
      return this;
    }

    @Override
    public void onNext(Envelope request) {
      CompletableFuture<Void> _ =
          answer(request.message(), connection)
              .thenAccept(answer -> send(new Envelope(request.number(), answer)));
      if (!isBulk) {
        takeNext(UNSENT_ANSWERS);
      }
    }

    private synchronized void send(Envelope answer) {
      out.onNext(answer);
      if (!out.isReady()) {
        unsentAnswers++;
        unsentBytes += answer.message().size();
        connection.unsent(unsentBytes);
      }
      if (isBulk) {
        takeNext(BULK_MESSAGES);
      }
    }

    private synchronized void takeNext(int mostUnsent) {
      if (unsentAnswers < mostUnsent) {
        out.request(1);
      } else {
        withheld++;
      }
    }

    private synchronized void resumeIfSent() {
      if (unsentAnswers > 0 && out.isReady()) {
        unsentAnswers = 0;
        unsentBytes = 0;
        if (withheld > 0) {
          out.request(withheld);
          withheld = 0;
        }
        connection.unsent(0);
      }
    }

    @Override
    public void onError(Throwable error) {
      connection.end();
    }

    @Override
    public void onCompleted() {
      connection.end();
      synchronized (this) {
        out.onCompleted();
      }
    }
  }
}
