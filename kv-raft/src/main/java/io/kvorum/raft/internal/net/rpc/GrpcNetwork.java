// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptors;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/** Connections over gRPC, each with streams of its own for quick, long and bulky requests. */
public record GrpcNetwork(Dialling dialling, Ticker ticker) implements Network {

  private static final int CONNECT_MILLIS = 3_000;

  /** On the clock of this host. */
  public GrpcNetwork(Dialling dialling) {
    this(dialling, Ticker.SYSTEM);
  }

  /**
   * A connection to a replica; it is made when it is first used.
   *
   * @param longestMessage of an answer, in bytes
   * @param tls null for plain text
   */
  public static ManagedChannel channel(
      String address, int longestMessage, @Nullable SslContext tls) {
    EventLoopShutdown.prepare();
    return Dialling.begin(NettyChannelBuilder.forTarget(HostNames.target(address)), tls)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        .proxyDetector(target -> null) // no web proxy of the environment
        .maxInboundMessageSize(longestMessage)
        .build();
  }

  @Override
  public Connection dial(String address, int longestMessage, Consumer<Throwable> ended) {
    return new Streams(dialling, address, longestMessage, ended);
  }

  @Override
  public void poll() {
    dialling.poll();
  }

  @Override
  public boolean isPlain() {
    return dialling == Dialling.PLAIN;
  }

  private static final class Streams implements Connection {

    /** The network's own thread handles the answers. */
    private static final CallOptions AT_ONCE = CallOptions.DEFAULT.withExecutor(Runnable::run);

    private final Dialling dialling;
    private final String address;
    private final Consumer<Throwable> ended;
    private final @Nullable SslContext tls;
    private final ManagedChannel channel;
    private final Channel calls;
    private final PeerStream quick;
    private final PeerStream work;
    private final PeerStream writes;
    private final PeerStream brief;
    private final Object mutex = new Object();
    private @Nullable PeerStream bulk; // guarded by mutex
    private @Nullable PeerStream leases; // guarded by mutex

    Streams(Dialling dialling, String address, int longestMessage, Consumer<Throwable> ended) {
      this.dialling = dialling;
      this.address = address;
      this.ended = ended;
      this.tls = dialling.to(address);
      this.channel = channel(address, longestMessage, tls);
      this.calls = dialling.calls(channel);
      this.quick = open(calls, PeerProtocol.QUICK, AT_ONCE);
      this.work = open(PeerProtocol.WORK);
      // The dependents of a write never block: at the leader they run in the thread that applies.
      this.writes = open(calls, PeerProtocol.WORK, AT_ONCE);
      Metadata headers = new Metadata();
      headers.put(PeerProtocol.BRIEF, "1");
      this.brief =
          open(
              ClientInterceptors.intercept(
                  calls, MetadataUtils.newAttachHeadersInterceptor(headers)),
              PeerProtocol.WORK,
              AT_ONCE);
    }

    private PeerStream open(MethodDescriptor<Envelope, Envelope> method) {
      return open(calls, method, CallOptions.DEFAULT);
    }

    /* gRPC would end the stream with the incoming call on whose thread it was opened. */
    private PeerStream open(
        Channel on, MethodDescriptor<Envelope, Envelope> method, CallOptions options) {
      Context ofCaller = Context.ROOT.attach();
      try {
        return new PeerStream(on.newCall(method, options), ended);
      } finally {
        Context.ROOT.detach(ofCaller);
      }
    }

    @Override
    public CompletableFuture<ByteString> ask(PeerRequest request, ByteString encoded) {
      return streamFor(request).ask(encoded);
    }

    private PeerStream streamFor(PeerRequest request) {
      MethodDescriptor<Envelope, Envelope> method = PeerProtocol.methodFor(request);
      if (method == PeerProtocol.BULK) {
        return bulk();
      } else if (request instanceof PeerRequest.Submit submit) {
        return Commands.isLease(submit.command()) ? leases() : writes;
      } else if (request instanceof PeerRequest.SubmitAll) {
        return writes;
      } else if (PeerProtocol.isBrief(request)) {
        return brief;
      }
      return method == PeerProtocol.QUICK ? quick : work;
    }

    private PeerStream bulk() {
      synchronized (mutex) {
        bulk = bulk == null ? open(PeerProtocol.BULK) : bulk;
        return bulk;
      }
    }

    /* In a stream of their own, renewals do not wait behind thousands of forwarded writes. */
    private PeerStream leases() {
      synchronized (mutex) {
        leases = leases == null ? open(PeerProtocol.WORK) : leases;
        return leases;
      }
    }

    private List<PeerStream> streams() {
      synchronized (mutex) {
        return Stream.of(quick, work, writes, brief, bulk, leases)
            .filter(Objects::nonNull)
            .toList();
      }
    }

    @Override
    public void fail(Throwable why) {
      dialling.ended(address, tls != null, why);
      close(why);
    }

    @Override
    public void close(Throwable why) {
      streams().forEach(stream -> stream.end(why));
      channel.shutdownNow(); // last: it ends them with a reason of its own
    }
  }
}
