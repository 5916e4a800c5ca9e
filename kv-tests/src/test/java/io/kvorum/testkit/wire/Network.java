// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.wire;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.net.protocol.Wire;
import io.kvorum.raft.internal.net.tls.Wiretap;
import io.kvorum.testkit.wire.Message.Connection;
import io.kvorum.testkit.wire.Message.Lane;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.jspecify.annotations.Nullable;

/**
 * The messages between real nodes of this process, one by one. A message can be held, and those
 * behind it in its stream wait as they would in TCP. It is lost only with its whole call.
 */
public final class Network {

  /** Decides about the messages. Any thread. */
  public interface Rules {

    /** A message has left its sender. The result is asked until it lets the message arrive. */
    BooleanSupplier sent(Message message);

    /** Whether a request is not sent at all, so that its call fails at once. */
    default boolean refuses(Message request) {
      return false;
    }

    /** It arrives now. */
    default void arrives(Message message) {}

    /**
     * The threads on which a node gets all its requests. Null for the network's own thread, which
     * all nodes of the process share.
     */
    default @Nullable Executor threadsOf(String node) {
      return null;
    }
  }

  private static final Metadata.Key<String> CALLER =
      Metadata.Key.of("caller", Metadata.ASCII_STRING_MARSHALLER);
  private static final String OWN_SERVICE = "io.kvorum.Peer";
  private static final long CANCELLATION_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final Executor LATE_DELIVERY =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "late-delivery");
        thread.setDaemon(true);
        return thread;
      });

  private final Rules rules;
  private final Set<Call<?, ?>> calls = ConcurrentHashMap.newKeySet();

  public Network(Rules rules) {
    this.rules = rules;
  }

  /** Has all messages of a node pass here. */
  public KvNode.Builder connect(String id, KvNode.Builder node) {
    Metadata name = new Metadata();
    name.put(CALLER, id);
    ServerInterceptor port =
        new ServerInterceptor() {
          @Override
          public <Q, A> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            Call<Q, A> tapped = new Call<>(call, headers.get(CALLER), id);
            calls.add(tapped);
            return tapped.listener(next.startCall(tapped, headers));
          }
        };
    ((Wiretap.Target) node).tap(new Wiretap(port, MetadataUtils.newAttachHeadersInterceptor(name)));
    return node;
  }

  /** Asks again about the messages that are held. To be called every few milliseconds. */
  public void look() {
    for (Call<?, ?> call : calls) {
      call.requests.look();
      call.answers.look();
    }
  }

  /** Breaks the calls on these connections. What they hold is lost. */
  public void reset(Predicate<Connection> chosen) {
    for (Call<?, ?> call : calls) {
      Connection connection = call.connection;
      if (connection != null && chosen.test(connection)) {
        call.reset();
      }
    }
  }

  private record Delivery(BooleanSupplier mayArrive, Runnable arrive) {}

  /* One direction of a call. */
  private static final class Stream {
    private final Runnable reset;
    private final @Nullable Executor threads;

    // guarded by this
    private final Queue<Delivery> held = new ArrayDeque<>();
    private boolean isDelivering;
    private boolean isBroken;

    Stream(Runnable reset, @Nullable Executor threads) {
      this.reset = reset;
      this.threads = threads;
    }

    void send(BooleanSupplier mayArrive, Runnable arrive) {
      synchronized (this) {
        if (isBroken) {
          return;
        }
        held.add(new Delivery(mayArrive, arrive));
        if (!claim()) {
          return;
        }
      }
      Objects.<Executor>requireNonNullElse(threads, Runnable::run).execute(this::deliver);
    }

    void look() {
      if (claim()) {
        Objects.requireNonNullElse(threads, LATE_DELIVERY).execute(this::deliver);
      }
    }

    private synchronized boolean claim() {
      boolean begins = !isDelivering && isDue();
      isDelivering |= begins;
      return begins;
    }

    private boolean isDue() {
      return !held.isEmpty() && held.element().mayArrive().getAsBoolean();
    }

    private void deliver() {
      for (Delivery next = next(); next != null; next = next()) {
        try {
          next.arrive().run();
        } catch (RuntimeException e) {
          reset.run(); // as gRPC does
        }
      }
    }

    private synchronized @Nullable Delivery next() {
      isDelivering = isDue();
      return isDelivering ? held.remove() : null;
    }

    synchronized void breakOff() {
      isBroken = true;
      held.clear();
    }
  }

  private final class Call<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final @Nullable String caller; // Ratis's calls name it in their messages
    private final String callee;
    private final Stream requests;
    private final Stream answers = new Stream(this::reset, null);
    private final Map<Long, Object> unanswered = new ConcurrentHashMap<>();
    private volatile @Nullable Connection connection;
    private volatile long arrivedNanos = System.nanoTime(); // of the last request
    private boolean isClosed; // guarded by this

    Call(ServerCall<Q, A> call, @Nullable String caller, String callee) {
      super(call);
      this.caller = caller;
      this.callee = callee;
      this.requests = new Stream(this::reset, rules.threadsOf(callee));
    }

    /* The caller's cancellation travels behind a request that was held. */
    @Override
    public boolean isCancelled() {
      return super.isCancelled() && System.nanoTime() - arrivedNanos > CANCELLATION_NANOS;
    }

    Listener<Q> listener(Listener<Q> node) {
      return new Listener<>() {
        @Override
        public void onMessage(Q request) {
          Message message = request(request);
          if (message != null && rules.refuses(message)) {
            reset();
          } else {
            pass(
                requests,
                message,
                () -> {
                  arrivedNanos = System.nanoTime();
                  node.onMessage(request);
                });
          }
        }

        @Override
        public void onHalfClose() {
          requests.send(() -> true, node::onHalfClose);
        }

        @Override
        public void onReady() {
          requests.send(() -> true, node::onReady);
        }

        @Override
        public void onCancel() {
          requests.send(() -> true, () -> end(node::onCancel));
        }

        @Override
        public void onComplete() {
          requests.send(() -> true, () -> end(node::onComplete));
        }
      };
    }

    private void end(Runnable tell) {
      calls.remove(this);
      tell.run();
    }

    @Override
    public void sendHeaders(Metadata headers) {
      answers.send(() -> true, () -> write(() -> super.sendHeaders(headers)));
    }

    @Override
    public void sendMessage(A answer) {
      pass(answers, answer(answer), () -> write(() -> super.sendMessage(answer)));
    }

    @Override
    public void close(Status status, Metadata trailers) {
      answers.send(() -> true, () -> closeNow(status, trailers));
    }

    void reset() {
      calls.remove(this);
      requests.breakOff();
      answers.breakOff();
      closeNow(Status.UNAVAILABLE.withDescription("connection reset"), new Metadata());
    }

    private synchronized void closeNow(Status status, Metadata trailers) {
      write(() -> super.close(status, trailers));
      isClosed = true;
    }

    private synchronized void write(Runnable writing) {
      if (!isClosed) {
        writing.run();
      }
    }

    private void pass(Stream stream, @Nullable Message message, Runnable arrive) {
      if (message == null) { // a ping
        stream.send(() -> true, arrive);
      } else {
        stream.send(
            rules.sent(message),
            () -> {
              rules.arrives(message);
              arrive.run();
            });
      }
    }

    private @Nullable Message request(Q request) {
      long number = 0;
      Object body = request;
      Connection over;
      if (request instanceof AppendEntriesRequestProto append) {
        number = append.getServerRequest().getCallId();
        over =
            of(
                append.getServerRequest(),
                append.getEntriesCount() == 0 ? Lane.HEARTBEATS : Lane.RAFT);
      } else if (request instanceof RequestVoteRequestProto vote) {
        over = of(vote.getServerRequest(), Lane.RAFT);
      } else if (request instanceof StartLeaderElectionRequestProto start) {
        over = of(start.getServerRequest(), Lane.RAFT);
      } else if (request instanceof InstallSnapshotRequestProto part) {
        over = of(part.getServerRequest(), Lane.CHECKPOINT);
      } else if (caller != null && OWN_SERVICE.equals(getMethodDescriptor().getServiceName())) {
        ByteString envelope = bytes(getMethodDescriptor().streamRequest(request));
        number = envelope.asReadOnlyByteBuffer().getLong();
        try {
          body = Wire.decodeRequest(envelope.substring(Long.BYTES)).request();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
        over = new Connection(caller, callee, Lane.CALLS);
      } else {
        return null;
      }
      connection = over;
      unanswered.put(number, body);
      return new Message(over, body, null);
    }

    private Connection of(RaftRpcRequestProto header, Lane lane) {
      return new Connection(header.getRequestorId().toStringUtf8(), callee, lane);
    }

    private @Nullable Message answer(A answer) {
      Connection over = connection;
      if (over == null) {
        return null;
      }
      long number = 0;
      if (answer instanceof AppendEntriesReplyProto reply) {
        number = reply.getServerReply().getCallId();
      } else if (over.lane() == Lane.CALLS) {
        ByteString envelope = bytes(getMethodDescriptor().streamResponse(answer));
        number = envelope.asReadOnlyByteBuffer().getLong();
      }
      Object request = unanswered.remove(number);
      return new Message(over, answer, request == null ? "an earlier request" : request);
    }
  }

  private static ByteString bytes(InputStream stream) {
    try {
      return ByteString.readFrom(stream);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
