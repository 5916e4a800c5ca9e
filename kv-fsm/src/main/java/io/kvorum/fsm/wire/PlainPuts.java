// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.WireProto.CommandProto;
import io.kvorum.fsm.wire.WireProto.MutationProto;
import io.kvorum.fsm.wire.WireProto.NextProto;
import io.kvorum.fsm.wire.WireProto.OnceProto;
import io.kvorum.fsm.wire.WireProto.RequestProto;
import io.kvorum.fsm.wire.WireProto.WriteProto;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the most frequent command without protobuf's messages and builders: one whose requests
 * are all numbered puts of one key that does not expire, with their fields in the order in which
 * {@link CommandPart} writes them.
 *
 * <p>It refuses nothing. What it decodes, {@link Commands#decodeAny} decodes to the same command;
 * all other bytes are left to that.
 */
final class PlainPuts {

  private static final int NUMBER = WireFormat.WIRETYPE_VARINT;
  private static final int FIXED = WireFormat.WIRETYPE_FIXED64;
  private static final int BYTES = WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private static final int VERSION = CommandProto.VERSION_FIELD_NUMBER << 3 | NUMBER;
  private static final int CLOCK_HINT = CommandProto.CLOCK_HINT_FIELD_NUMBER << 3 | FIXED;
  private static final int REQUEST = CommandProto.REQUESTS_FIELD_NUMBER << 3 | BYTES;
  private static final int WRITE = RequestProto.WRITE_FIELD_NUMBER << 3 | BYTES;
  private static final int ONCE = RequestProto.ONCE_FIELD_NUMBER << 3 | BYTES;
  private static final int NEXT = RequestProto.NEXT_FIELD_NUMBER << 3 | BYTES;
  private static final int MUTATION = WriteProto.MUTATIONS_FIELD_NUMBER << 3 | BYTES;
  private static final int KEY = MutationProto.KEY_FIELD_NUMBER << 3 | BYTES;
  private static final int PUT = MutationProto.PUT_FIELD_NUMBER << 3 | BYTES;
  private static final int SESSION = OnceProto.SESSION_FIELD_NUMBER << 3 | FIXED;
  private static final int SEQUENCE = OnceProto.SEQUENCE_FIELD_NUMBER << 3 | NUMBER;
  private static final int BELOW = OnceProto.ACKNOWLEDGED_BELOW_FIELD_NUMBER << 3 | NUMBER;
  private static final int SKIPPED = NextProto.SKIPPED_FIELD_NUMBER << 3 | NUMBER;
  private static final int MORE = NextProto.ACKNOWLEDGED_MORE_FIELD_NUMBER << 3 | NUMBER;

  private PlainPuts() {}

  /** The command, which shares no array with the bytes; null if they are anything else. */
  static @Nullable Command decode(ByteString bytes) {
    CodedInputStream in = bytes.newCodedInput();
    try {
      var _ = in.pushLimit(bytes.size()); // so that no length reaches beyond the bytes
      return command(in);
    } catch (IOException e) {
      return null;
    }
  }

  private static @Nullable Command command(CodedInputStream in) throws IOException {
    List<Request> requests = new ArrayList<>();
    Request.Once last = null;
    int version = 0;
    long clockHint = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == VERSION) {
        version = in.readUInt32();
      } else if (tag == CLOCK_HINT) {
        clockHint = in.readFixed64();
      } else {
        last = tag == REQUEST ? request(in, last) : null;
        if (last == null) {
          return null;
        }
        requests.add(last);
      }
    }
    boolean isValid = version > 0 && version <= Commands.VERSION && clockHint >= 0 && last != null;
    return isValid ? new Command(clockHint, requests) : null;
  }

  private static Request.@Nullable Once request(CodedInputStream in, Request.@Nullable Once before)
      throws IOException {
    int outer = in.pushLimit(in.readRawVarint32());
    Request write = in.readTag() == WRITE ? write(in) : null;
    if (write == null) {
      return null;
    }
    Request.Once numbered = null;
    int tag = in.readTag();
    if (tag == ONCE && fillsTheRest(in)) {
      numbered = once(in, write);
    } else if (tag == NEXT && before != null && fillsTheRest(in)) {
      numbered = next(in, before, write);
    }
    in.popLimit(outer);
    return numbered;
  }

  private static @Nullable Request write(CodedInputStream in) throws IOException {
    int outer = in.pushLimit(in.readRawVarint32());
    if (in.readTag() != MUTATION || !fillsTheRest(in) || in.readTag() != KEY) {
      return null;
    }
    byte[] key = in.readByteArray();
    if (in.readTag() != PUT || !fillsTheRest(in)) {
      return null;
    }
    byte[] value = in.readRawBytes(in.getBytesUntilLimit());
    in.popLimit(outer);
    return new Request.Write(List.of(new Mutation.Put(key, value, 0, 0)));
  }

  private static Request.@Nullable Once once(CodedInputStream in, Request write)
      throws IOException {
    long session = 0;
    long sequence = 0;
    long acknowledgedBelow = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case SESSION -> session = in.readFixed64();
        case SEQUENCE -> sequence = in.readUInt64();
        case BELOW -> acknowledgedBelow = in.readUInt64();
        default -> {
          return null;
        }
      }
    }
    return new Request.Once(session, sequence, acknowledgedBelow, write);
  }

  private static Request.@Nullable Once next(
      CodedInputStream in, Request.Once before, Request write) throws IOException {
    long skipped = 0;
    long acknowledgedMore = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case SKIPPED -> skipped = in.readSInt64();
        case MORE -> acknowledgedMore = in.readUInt64();
        default -> {
          return null;
        }
      }
    }
    return RequestDecoder.following(before, skipped, acknowledgedMore, write);
  }

  /** Reads the length of a field; whether the field is the last one of its message. */
  private static boolean fillsTheRest(CodedInputStream in) throws IOException {
    return in.readRawVarint32() == in.getBytesUntilLimit();
  }
}
