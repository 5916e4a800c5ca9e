// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.WireProto.CommandProto;
import io.kvorum.fsm.wire.WireProto.RequestProto;
import io.kvorum.fsm.wire.WireProto.WriteProto;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes commands. Encoded commands are byte strings of Ratis, which go into the log
 * without another copy; they share no array with the encoded objects.
 */
public final class Commands {

  /** The newest version this build reads, which is the highest feature level that it supports. */
  public static final int VERSION = 6;

  /** The version that a command states before the leader has inspected its requests. */
  static final int UNSTAMPED = 1;

  /** Enough for the version, and the length and kind of the first request. */
  private static final int HEAD_BYTES = 16;

  private Commands() {}

  /** A command with one write of all these mutations. */
  public static ByteString write(List<Mutation> mutations) {
    return of(List.of(new Request.Write(mutations)));
  }

  /** A command with one request. */
  public static ByteString of(Request request) {
    return of(List.of(request));
  }

  /**
   * A command with many requests, each of which gets an outcome of its own.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static ByteString of(List<Request> requests) {
    if (requests.isEmpty()) {
      throw new IllegalArgumentException("internal error: a command needs at least one request");
    }
    CommandProto.Builder command = CommandProto.newBuilder().setVersion(UNSTAMPED);
    for (Request request : requests) {
      command.addRequests(RequestEncoder.toProto(request));
    }
    return command.build().toByteString();
  }

  /** A command that deletes every key with the prefix. */
  public static ByteString deletePrefix(byte[] prefix) {
    return of(List.of(new Request.DeletePrefix(prefix, null)));
  }

  /** The bytes of a request, for {@link CommandPart#once}. */
  public static ByteString request(Request request) {
    if (!(request instanceof Request.Write write)) {
      return RequestEncoder.toProto(request).toByteString();
    }
    // The same bytes without a builder of requests, which has a field for each kind.
    WriteProto proto = RequestEncoder.toWriteProto(write);
    byte[] bytes =
        new byte[CodedOutputStream.computeMessageSize(RequestProto.WRITE_FIELD_NUMBER, proto)];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeMessage(RequestProto.WRITE_FIELD_NUMBER, proto);
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: cannot write to a byte array", e);
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /**
   * Decodes the bytes of {@link #request}. The result shares no array with them.
   *
   * @throws MalformedCommandException if they are no request
   */
  public static Request decodeRequest(byte[] bytes) {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    in.enableAliasing(true);
    try {
      RequestProto request = RequestProto.parseFrom(in);
      in.checkLastTagWas(0);
      return RequestDecoder.toRequest(request, null);
    } catch (IOException e) {
      throw new MalformedCommandException(
          "cannot decode a request from " + bytes.length + " bytes", e);
    }
  }

  /**
   * The same command with the leader's clock hint, and with the version that its requests need. The
   * bytes of {@code command} are not encoded again.
   *
   * @param level {@link Command#level} of the command
   */
  public static ByteString stamp(ByteString command, long clockHint, int level) {
    boolean old = level == UNSTAMPED;
    byte[] hint =
        new byte
            [CodedOutputStream.computeFixed64Size(CommandProto.CLOCK_HINT_FIELD_NUMBER, 0)
                + (old
                    ? 0
                    : CodedOutputStream.computeUInt32Size(
                        CommandProto.VERSION_FIELD_NUMBER, level))];
    CodedOutputStream out = CodedOutputStream.newInstance(hint);
    try {
      out.writeFixed64(CommandProto.CLOCK_HINT_FIELD_NUMBER, clockHint);
      if (!old) {
        out.writeUInt32(CommandProto.VERSION_FIELD_NUMBER, level);
      }
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: cannot write to a byte array", e);
    }
    return CommandPart.concat(command, UnsafeByteOperations.unsafeWrap(hint));
  }

  /**
   * Decodes a command. The result shares no array with {@code bytes}.
   *
   * @throws NewerCommandException if it is of a newer version
   * @throws MalformedCommandException if it is no command
   */
  public static Command decode(ByteString bytes) {
    Command puts = PlainPuts.decode(bytes);
    return puts == null ? decodeAny(bytes) : puts;
  }

  /**
   * The requests of a command that is looked at before its apply. A command that {@link #decode}
   * refuses has none: the leader refuses it in turn, or the apply stops.
   */
  public static List<Request> requestsOf(ByteString bytes) {
    try {
      return decode(bytes).requests();
    } catch (KvException | IllegalArgumentException e) {
      return List.of();
    }
  }

  /** As {@link #decode}, through protobuf's messages. */
  static Command decodeAny(ByteString bytes) {
    CommandProto command = parse(bytes);
    if (command.getVersion() > VERSION || command.getVersion() < 0) {
      throw new NewerCommandException(
          "the Raft command has version "
              + Integer.toUnsignedString(command.getVersion())
              + ", but this replica supports only versions up to "
              + VERSION
              + "; upgrade this replica and start it again");
    }
    if (command.getVersion() == 0) {
      throw new MalformedCommandException("malformed Raft command: it has no version", null);
    }
    if (!RequestDecoder.isKnown(command)) {
      throw new MalformedCommandException("malformed Raft command: it has an unknown field", null);
    }
    if (command.getRequestsCount() == 0) {
      throw new MalformedCommandException("malformed Raft command: it contains no request", null);
    }
    if (command.getClockHint() < 0) {
      throw new MalformedCommandException(
          "malformed Raft command: it has the negative clock value " + command.getClockHint(),
          null);
    }
    List<Request> requests = new ArrayList<>(command.getRequestsCount());
    Request.Once numbered = null;
    for (RequestProto proto : command.getRequestsList()) {
      Request request = RequestDecoder.toRequest(proto, numbered);
      if (request instanceof Request.Once once) {
        numbered = once;
      }
      requests.add(request);
    }
    return new Command(command.getClockHint(), requests);
  }

  /**
   * The blobs of large values that a command refers to. Faster than decoding all of it.
   *
   * @throws MalformedCommandException if it is no command
   */
  public static List<Blob> parts(ByteString bytes) {
    List<Blob> parts = new ArrayList<>();
    for (RequestProto request : parse(bytes).getRequestsList()) {
      for (ByteString part : request.getUploadParts().getPartsList()) {
        parts.add(Blob.decode(part.toByteArray()));
      }
    }
    return parts;
  }

  /**
   * Whether {@link #of} has made these bytes of one {@link Request.Lease}. Reads only their head.
   */
  public static boolean isLease(ByteString bytes) {
    CodedInputStream in = bytes.newCodedInput();
    try {
      return reachesRequests(in)
          && in.readUInt32() == bytes.size() - in.getTotalBytesRead()
          && WireFormat.getTagFieldNumber(in.readTag()) == RequestProto.LEASE_FIELD_NUMBER;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * The replicas that a command names, if it begins with {@link Request.ReadLeaseHolders}; else
   * null. Reads only the head of any other command.
   */
  public static @Nullable List<String> leaseHolders(ByteString bytes) {
    try {
      return beginsWith(bytes, RequestProto.LEASE_HOLDERS_FIELD_NUMBER)
          ? CommandProto.parseFrom(bytes).getRequests(0).getLeaseHolders().getReplicasList()
          : null;
    } catch (IOException e) {
      return null; // the apply stops at such an entry
    }
  }

  /** Whether a command begins with a {@link Request.Erase}. Reads only its head. */
  public static boolean isErase(ByteString bytes) {
    return beginsWith(bytes, RequestProto.ERASE_FIELD_NUMBER);
  }

  private static boolean beginsWith(ByteString bytes, int kind) {
    CodedInputStream in = bytes.substring(0, Math.min(bytes.size(), HEAD_BYTES)).newCodedInput();
    try {
      return reachesRequests(in)
          && in.readUInt32() > 0
          && WireFormat.getTagFieldNumber(in.readTag()) == kind;
    } catch (IOException e) {
      return false;
    }
  }

  /* Reads up to the length of the first request, as of() writes it. */
  private static boolean reachesRequests(CodedInputStream in) throws IOException {
    return WireFormat.getTagFieldNumber(in.readTag()) == CommandProto.VERSION_FIELD_NUMBER
        && in.readUInt32() == UNSTAMPED
        && WireFormat.getTagFieldNumber(in.readTag()) == CommandProto.REQUESTS_FIELD_NUMBER;
  }

  /**
   * Whether the bytes of {@link #request} finish an upload or a staged write. Reads only their
   * head.
   */
  public static boolean endsUpload(ByteString request) {
    try {
      int field = WireFormat.getTagFieldNumber(request.newCodedInput().readTag());
      return field == RequestProto.FINISH_UPLOAD_FIELD_NUMBER
          || field == RequestProto.STAGED_FIELD_NUMBER;
    } catch (IOException e) {
      return false;
    }
  }

  /* The parsed fields point into the bytes, if those lie in one array. */
  private static CommandProto parse(ByteString bytes) {
    CodedInputStream in = bytes.newCodedInput();
    in.enableAliasing(true);
    try {
      CommandProto command = CommandProto.parseFrom(in);
      in.checkLastTagWas(0);
      return command;
    } catch (InvalidProtocolBufferException e) {
      throw new MalformedCommandException(
          "cannot decode a Raft command from " + bytes.size() + " bytes: " + e.getMessage(), e);
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: cannot read from a byte array", e);
    }
  }
}
