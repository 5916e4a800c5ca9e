// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.net.rpc.RpcServer;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.EventExecutor;
import org.apache.ratis.thirdparty.io.netty.util.internal.ThreadExecutorMap;

/**
 * Stops the node after an error on a thread of gRPC. gRPC would only end the call, and leave an
 * append or a vote half done. And Netty does not replace an event loop that an error has ended, so
 * a part of all later connections would fail. The same holds for a loop that waits for a lock which
 * an error has left locked, perhaps in another node of the process. An error that is dropped
 * without a trace shows only in its effects: a port that accepts nothing, or an append that never
 * ends. Thread-safe.
 */
final class NetworkErrors extends ServerTransportFilter implements ServerInterceptor {

  /** Counted in polls, so a pause of the process uses up only one of them. */
  static final int MAX_SILENT_POLLS = 30;

  private final Scheduler scheduler;
  private final BooleanSupplier heapRanOut;
  private final PortProbe port;
  private final BooleanSupplier isAppendLost;
  private final Map<EventExecutor, AtomicInteger> silentPolls = new ConcurrentHashMap<>();
  private volatile Iterable<EventExecutor> loops = List.of();
  private volatile boolean heapWasShort;

  NetworkErrors(
      Scheduler scheduler,
      BooleanSupplier heapRanOut,
      PortProbe port,
      BooleanSupplier isAppendLost) {
    this.scheduler = scheduler;
    this.heapRanOut = heapRanOut;
    this.port = port;
    this.isAppendLost = isAppendLost;
  }

  /* Runs on one of the event loops that all connections of the process share. */
  @Override
  public Attributes transportReady(Attributes attributes) {
    EventExecutor loop = ThreadExecutorMap.currentExecutor();
    if (loop != null) {
      loops = loop.parent();
    }
    return attributes;
  }

  /**
   * Runs all checks. gRPC keeps the event loops as long as the port is open. A loop may meet a lock
   * long after the error, so the probes never end once the heap has run short.
   */
  void poll() {
    boolean ranOut = heapRanOut.getAsBoolean();
    heapWasShort = heapWasShort || ranOut;
    for (EventExecutor loop : loops) {
      if (loop.isShuttingDown()) {
        stop("an error has ended a network thread of gRPC");
      } else if (heapWasShort) {
        probe(loop);
      }
    }
    if (port.findsDeaf(ranOut)) {
      stop("the port accepts no connections, probably because of an earlier OutOfMemoryError");
    } else if (heapWasShort && isAppendLost.getAsBoolean()) {
      stop("an append has never ended, probably because of an earlier OutOfMemoryError");
    }
  }

  private void probe(EventExecutor loop) {
    AtomicInteger polls = silentPolls.computeIfAbsent(loop, _ -> new AtomicInteger());
    if (polls.get() < MAX_SILENT_POLLS) {
      polls.incrementAndGet();
      loop.execute(() -> polls.set(0));
    } else {
      stop("a network thread of gRPC is blocked, probably by an earlier OutOfMemoryError");
    }
  }

  private void stop(String reason) {
    scheduler.fail(new IllegalStateException(reason));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (RpcServer.SERVICE.equals(call.getMethodDescriptor().getServiceName())) {
      // As for a local caller, the paths of writes and reads report by themselves.
      return next.startCall(call, headers);
    }
    return new SimpleForwardingServerCallListener<>(next.startCall(reporting(call), headers)) {
      @Override
      public void onMessage(Q message) {
        reporting(() -> super.onMessage(message));
      }

      @Override
      public void onHalfClose() {
        reporting(super::onHalfClose);
      }
    };
  }

  /* An error in a stage of Ratis's futures is not thrown: it only ends the call. */
  private <Q, A> ServerCall<Q, A> reporting(ServerCall<Q, A> call) {
    return new SimpleForwardingServerCall<>(call) {
      @Override
      public void close(Status status, Metadata trailers) {
        Throwable cause = status.getCause();
        if (cause != null && CompletionCause.of(cause) instanceof Error error) {
          scheduler.fail(error);
        }
        super.close(status, trailers);
      }
    };
  }

  private void reporting(Runnable event) {
    try {
      event.run();
    } catch (Error e) {
      scheduler.fail(e);
      throw e;
    }
  }
}
