// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Has the network's own thread take an append or heartbeat that waits for nothing, which saves a
 * change of threads. Any other one goes to a thread that may wait, and so do the events of its
 * stream that come meanwhile.
 *
 * @param atOnce runs the handling of a message unless that may wait, and tells whether it has
 */
record QuickAppends(BiPredicate<AppendEntriesRequestProto, Runnable> atOnce, Executor threads)
    implements ServerInterceptor {

  /** The server must call this interceptor on the network's thread for this method. */
  static final String METHOD =
      RaftServerProtocolServiceGrpc.getAppendEntriesMethod().getFullMethodName();

  static boolean isOfAppends(ServerCall<?, ?> call) {
    return METHOD.equals(call.getMethodDescriptor().getFullMethodName());
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ServerCall.Listener<Q> listener = next.startCall(call, headers);
    if (!isOfAppends(call)) {
      return listener;
    }
    return new ServerCall.Listener<>() {
      private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

      @Override
      public void onMessage(Q message) {
        Runnable handling = () -> listener.onMessage(message);
        if (!last.isDone() || !atOnce.test((AppendEntriesRequestProto) message, handling)) {
          later(handling);
        }
      }

      @Override
      public void onHalfClose() {
        inOrder(listener::onHalfClose);
      }

      @Override
      public void onCancel() {
        inOrder(listener::onCancel);
      }

      @Override
      public void onComplete() {
        inOrder(listener::onComplete);
      }

      @Override
      public void onReady() {
        inOrder(listener::onReady);
      }

      private void inOrder(Runnable event) {
        if (last.isDone()) {
          event.run();
        } else {
          later(event);
        }
      }

      /* After a failure the stream ends, as it does in gRPC, and takes no further event. */
      private void later(Runnable event) {
        last = last.thenRunAsync(() -> runOrEnd(event), threads);
      }

      private void runOrEnd(Runnable event) {
        try {
          event.run();
        } catch (RuntimeException e) {
          Scheduler.SYSTEM.reportStep(e);
          call.close(Status.fromThrowable(e), new Metadata());
          throw e;
        }
      }
    };
  }
}
