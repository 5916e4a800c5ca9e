// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.thirdparty.io.grpc.Drainable;
import org.apache.ratis.thirdparty.io.grpc.KnownLength;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/** The gRPC service by which replicas ask each other; the package shows it. */
final class PeerProtocol {

  static final String SERVICE = "io.kvorum.Peer";

  /**
   * For requests that are answered without a wait for a lock, a disk or a large message before
   * them.
   */
  static final MethodDescriptor<Envelope, Envelope> QUICK = method("Quick");

  /** For blobs of large values, so that no small message waits behind them. */
  static final MethodDescriptor<Envelope, Envelope> BULK = method("Bulk");

  /** For everything else. */
  static final MethodDescriptor<Envelope, Envelope> WORK = method("Work");

  /**
   * The header of a call of {@link #WORK} that carries only requests which are {@link #isBrief}.
   */
  static final Metadata.Key<String> BRIEF =
      Metadata.Key.of("kvorum-brief", Metadata.ASCII_STRING_MARSHALLER);

  private PeerProtocol() {}

  /**
   * Whether the network's own threads may handle the request and its answer. It writes nothing to
   * the log, and uses no cursor or feed: those belong to the call that has opened them.
   */
  static boolean isBrief(PeerRequest request) {
    if (!(request instanceof PeerRequest.Call asked)) {
      return request instanceof PeerRequest.Turn;
    }
    CallProto call = asked.call();
    return switch (call.getKindCase()) {
      case GET, RECORD, RECORDS -> true;
      case TIMESTAMP -> call.getTimestamp().getScope() != ReadProto.Scope.ALL_SHARDS;
      case SCAN -> !call.getScan().getPin();
      case TIME -> !call.getTime().hasFeed();
      default -> false;
    };
  }

  static MethodDescriptor<Envelope, Envelope> methodFor(PeerRequest request) {
    if (request instanceof PeerRequest.StoreBlob || request instanceof PeerRequest.FetchBlob) {
      return BULK;
    }
    return request instanceof PeerRequest.TermProbe
            || request instanceof PeerRequest.ReadIndex
            || request instanceof PeerRequest.Clock
        ? QUICK
        : WORK;
  }

  private static MethodDescriptor<Envelope, Envelope> method(String name) {
    EnvelopeBytes bytes = new EnvelopeBytes();
    return MethodDescriptor.newBuilder(bytes, bytes)
        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
        .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, name))
        .build();
  }

  static final class EnvelopeBytes implements MethodDescriptor.Marshaller<Envelope> {

    @Override
    public InputStream stream(Envelope envelope) {
      ByteBuffer number = ByteBuffer.allocate(Long.BYTES).putLong(0, envelope.number());
      return new Outgoing(UnsafeByteOperations.unsafeWrap(number).concat(envelope.message()));
    }

    @Override
    public Envelope parse(InputStream stream) {
      ByteString all;
      try {
        all = read(stream);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      if (all.size() < Long.BYTES) {
        throw Status.INVALID_ARGUMENT
            .withDescription("message envelope too short: " + all.size() + " bytes")
            .asRuntimeException();
      }
      long number = all.substring(0, Long.BYTES).asReadOnlyByteBuffer().getLong();
      return new Envelope(number, all.substring(Long.BYTES));
    }

    /* Of a message of many megabytes each copy counts; gRPC knows how long it is. */
    private static ByteString read(InputStream stream) throws IOException {
      byte[] known = new byte[stream.available()];
      int count = stream.readNBytes(known, 0, known.length);
      ByteString all = UnsafeByteOperations.unsafeWrap(known, 0, count);
      return stream instanceof KnownLength ? all : all.concat(ByteString.readFrom(stream));
    }
  }

  /* gRPC copies any other stream through a new buffer of 8 KiB, however short it is. */
  private static final class Outgoing extends FilterInputStream implements KnownLength, Drainable {

    private static final int MAX_COPY = 8 * 1024;

    Outgoing(ByteString bytes) {
      super(bytes.newInput());
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      int length = available();
      byte[] buffer = new byte[Math.min(length, MAX_COPY)];
      while (available() > 0) {
        target.write(buffer, 0, read(buffer));
      }
      return length;
    }
  }
}
