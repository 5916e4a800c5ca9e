// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.fsm.wire.WireProto.CommandProto;
import io.kvorum.fsm.wire.WireProto.NextProto;
import io.kvorum.fsm.wire.WireProto.OnceProto;
import io.kvorum.fsm.wire.WireProto.RequestProto;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;
import org.jspecify.annotations.Nullable;

/**
 * Bytes that become a command by themselves, or a part of a command together with others. Nothing
 * that is encoded already is encoded again. Immutable, and may be used from any thread.
 *
 * <p>Requests of one session that come together name the session once. Each later request carries
 * only the step from the previous sequence, and nothing when it has the next sequence.
 */
public final class CommandPart {

  /** The most bytes that the number of a request takes, with the request's framing in a command. */
  public static final int NUMBER_BYTES = 64;

  /* The fewest bytes that a number takes when it names its session. */
  private static final int MIN_NUMBER = 2 + 1 + Long.BYTES + 2;

  /* The length of the buffer through which protobuf reads bytes that are in pieces. */
  private static final int COPIED_BYTES = 4096;

  private static final int VERSION_TAG =
      CommandProto.VERSION_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
  private static final int REQUEST_TAG =
      CommandProto.REQUESTS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /* The usual step: the next sequence, and nothing more is acknowledged. */
  private static final ByteString NEXT = step(0, 0);

  private final ByteString content; // a command, or the request that is numbered
  private final @Nullable Place number;
  private final boolean canJoin;

  /* The session fields that make a request take effect once. */
  private record Place(long session, long sequence, long acknowledgedBelow) {

    boolean canFollow(Place before) {
      return session == before.session && acknowledgedBelow >= before.acknowledgedBelow;
    }
  }

  private CommandPart(ByteString content, @Nullable Place number) {
    this.content = content;
    this.number = number;
    this.canJoin = number != null || isOneRequest(content);
  }

  /** A command, as it is. */
  public static CommandPart of(ByteString command) {
    return new CommandPart(command, null);
  }

  /**
   * A request that is carried out once, see {@link Request.Once}.
   *
   * @param request as {@link Commands#request} made it, of a request that is no {@code Once} itself
   */
  public static CommandPart once(
      ByteString request, long session, long sequence, long acknowledgedBelow) {
    return new CommandPart(request, new Place(session, sequence, acknowledgedBelow));
  }

  /** This part as a command by itself. */
  public ByteString command() {
    return number == null ? content : numbered(number);
  }

  /** The greatest length of this part, by itself or in a command with others. */
  public int mostBytes() {
    return number == null ? content.size() : content.size() + NUMBER_BYTES;
  }

  /**
   * Whether this part may share a command with others: it adds exactly one request, and neither
   * depends on its neighbours nor changes them. A command from another process may be any bytes.
   */
  public boolean canJoin() {
    return canJoin;
  }

  /* Reads only the tags of the command and of its request. */
  private static boolean isOneRequest(ByteString command) {
    CodedInputStream in = command.newCodedInput();
    try {
      if (in.readTag() != VERSION_TAG
          || in.readUInt32() != Commands.UNSTAMPED
          || in.readTag() != REQUEST_TAG
          || in.readUInt32() != command.size() - in.getTotalBytesRead()) {
        return false;
      }
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (WireFormat.getTagFieldNumber(tag) == RequestProto.NEXT_FIELD_NUMBER
            || !in.skipField(tag)) {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      return false; // the leader refuses it
    }
  }

  /**
   * One command with the requests of all these, in order; never longer than they are together.
   *
   * @param parts one, or several that {@link #canJoin}
   */
  public static ByteString join(List<CommandPart> parts) {
    if (parts.size() == 1) {
      return parts.get(0).command();
    }
    List<ByteString> pieces = new ArrayList<>(3 * parts.size());
    Place before = null;
    for (CommandPart part : parts) {
      part.addBehind(before, pieces);
      before = part.number;
    }
    return flat(pieces);
  }

  /**
   * One array: every stage on the way of an entry reads the bytes, and small pieces cost more than
   * bytes.
   */
  private static ByteString flat(List<ByteString> pieces) {
    int size = 0;
    for (ByteString piece : pieces) {
      size += piece.size();
    }
    byte[] all = new byte[size];
    int at = 0;
    for (ByteString piece : pieces) {
      piece.copyTo(all, at);
      at += piece.size();
    }
    return UnsafeByteOperations.unsafeWrap(all);
  }

  /** Concatenates the pieces. Long pieces are not copied; reading them takes a buffer anyway. */
  static ByteString concat(ByteString... pieces) {
    int size = 0;
    for (ByteString piece : pieces) {
      size += piece.size();
    }
    return size <= COPIED_BYTES ? flat(List.of(pieces)) : ByteString.copyFrom(List.of(pieces));
  }

  /* Adds this part in its shortest form, after a request with that number. */
  private void addBehind(@Nullable Place before, List<ByteString> pieces) {
    if (before == null || number == null || !number.canFollow(before)) {
      pieces.add(command());
      return;
    }
    long skipped = number.sequence - before.sequence - 1;
    long acknowledgedMore = number.acknowledgedBelow - before.acknowledgedBelow;
    ByteString step =
        skipped == 0 && acknowledgedMore == 0 ? NEXT : step(skipped, acknowledgedMore);
    ByteString head = head(false, content.size() + step.size());
    // After a huge step back, the step takes more bytes than the session and the sequence.
    if (step.size() > MIN_NUMBER
        && head.size() + content.size() + step.size() >= command().size()) {
      pieces.add(command());
    } else {
      Collections.addAll(pieces, head, content, step);
    }
  }

  private static ByteString step(long skipped, long acknowledgedMore) {
    NextProto next =
        NextProto.newBuilder().setSkipped(skipped).setAcknowledgedMore(acknowledgedMore).build();
    return RequestProto.newBuilder().setNext(next).build().toByteString();
  }

  private ByteString numbered(Place its) {
    OnceProto once =
        OnceProto.newBuilder()
            .setSession(its.session)
            .setSequence(its.sequence)
            .setAcknowledgedBelow(its.acknowledgedBelow)
            .build();
    ByteString bytes = RequestProto.newBuilder().setOnce(once).build().toByteString();
    return concat(head(true, content.size() + bytes.size()), content, bytes);
  }

  /* The bytes that precede a request in a command; the first request states the version. */
  private static ByteString head(boolean withVersion, int requestBytes) {
    int versionBytes =
        CodedOutputStream.computeUInt32Size(CommandProto.VERSION_FIELD_NUMBER, Commands.UNSTAMPED);
    byte[] head =
        new byte
            [(withVersion ? versionBytes : 0)
                + CodedOutputStream.computeTagSize(CommandProto.REQUESTS_FIELD_NUMBER)
                + CodedOutputStream.computeUInt32SizeNoTag(requestBytes)];
    CodedOutputStream out = CodedOutputStream.newInstance(head);
    try {
      if (withVersion) {
        out.writeUInt32(CommandProto.VERSION_FIELD_NUMBER, Commands.UNSTAMPED);
      }
      out.writeTag(CommandProto.REQUESTS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(requestBytes);
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: cannot write to a byte array", e);
    }
    return UnsafeByteOperations.unsafeWrap(head);
  }
}
