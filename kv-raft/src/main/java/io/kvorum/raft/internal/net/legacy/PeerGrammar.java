// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Refusal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/** Turns the messages between replicas into version 1 and back; the package shows the grammar. */
final class PeerGrammar {

  static final byte VERSION = 1;

  private static final byte SUBMIT = 1;
  private static final byte TERM_PROBE = 2;
  private static final byte READ_INDEX = 3;
  private static final byte TRANSFER = 4;
  private static final byte LEASE_READ_INDEX = 5;
  private static final byte GREETING = 6;
  private static final byte CLOCK = 7;
  private static final byte ASK_MEMBERS = 8;
  private static final byte ADD_MEMBER = 9;
  private static final byte REMOVE_MEMBER = 10;
  private static final byte IN_GROUP = 12;
  private static final byte PAUSE = 13;
  private static final byte RESUME = 14;
  private static final byte HEARTBEATS = 15;
  private static final byte READ_INDEX_IN_TERM = 16;
  private static final byte LEASE_READ_INDEX_IN_TERM = 17;
  private static final byte STORE_PART = 20;
  private static final byte FETCH_PART = 21;
  private static final byte HOLDS_PARTS = 22;
  private static final byte CALL = 32;
  private static final byte APPLIED = 64;
  private static final byte TERM = 65;
  private static final byte INDEX = 66;
  private static final byte REFUSED = 67;
  private static final byte DONE = 68;
  private static final byte ACQUAINTED = 69;
  private static final byte CLOCK_SAYS = 70;
  private static final byte MEMBERS = 71;
  private static final byte PAUSED = 73;
  private static final byte HEARTBEAT_REPLIES = 74;
  private static final byte PART_IS = 80;
  private static final byte PART_STORED = 81;
  private static final byte RESULT = 96;

  private static final int HEAD_BYTES = 2;
  private static final int REMEMBERS = 1;
  private static final int OUTDATES_ASKER = 2;
  private static final int BEGAN_WITH_ASKER = 4;
  private static final int AFTER_REMOVAL = 8;

  /** Each refusal is encoded as its index in this list. */
  private static final List<Refusal> REFUSALS =
      List.of(
          Refusal.NOT_LEADER,
          Refusal.OVERLOADED,
          Refusal.UNAVAILABLE,
          Refusal.OUTCOME_UNKNOWN,
          Refusal.INVALID,
          Refusal.STOPPED,
          Refusal.DISK_FULL);

  private PeerGrammar() {}

  /** The bytes of a request; the command is not copied. */
  static ByteString encode(PeerRequest request) {
    if (request instanceof PeerRequest.Submit submit) {
      return headAndLong(SUBMIT, submit.timeoutMillis()).concat(submit.command());
    } else if (request instanceof PeerRequest.ReadIndex read) {
      return headOf(read).concat(ByteString.copyFromUtf8(read.asker()));
    } else if (request instanceof PeerRequest.Transfer transfer) {
      return headAndLong(TRANSFER, transfer.timeoutMillis())
          .concat(ByteString.copyFromUtf8(transfer.to()));
    } else if (request instanceof PeerRequest.AskMembers) {
      return wrap(head(ASK_MEMBERS, 0));
    } else if (request instanceof PeerRequest.AddMember add) {
      return headAndLong(ADD_MEMBER, add.timeoutMillis())
          .concat(ByteString.copyFromUtf8(add.id() + "=" + add.address()));
    } else if (request instanceof PeerRequest.RemoveMember remove) {
      return headAndLong(REMOVE_MEMBER, remove.timeoutMillis())
          .concat(ByteString.copyFromUtf8(remove.id()));
    } else if (request instanceof PeerRequest.HandshakeRequest greeting) {
      return wrap(head(GREETING, 1).put((byte) (greeting.isAdmitted() ? REMEMBERS : 0)).rewind())
          .concat(
              ByteString.copyFromUtf8(
                  greeting.start()
                      + " "
                      + greeting.asker()
                      + " "
                      + String.join(",", greeting.members())
                      + " "
                      + greeting.address()));
    } else if (request instanceof PeerRequest.StoreBlob store) {
      return part(STORE_PART, store.blob()).concat(store.content());
    } else if (request instanceof PeerRequest.FetchBlob fetch) {
      return part(FETCH_PART, fetch.blob());
    } else if (request instanceof PeerRequest.HoldsBlobs holds) {
      ByteBuffer body = head(HOLDS_PARTS, 2 * Long.BYTES);
      return wrap(body.putLong(holds.index()).putLong(holds.upload()).rewind());
    } else if (request instanceof PeerRequest.Clock) {
      return wrap(head(CLOCK, 0));
    } else if (request instanceof PeerRequest.Pause) {
      return wrap(head(PAUSE, 0));
    } else if (request instanceof PeerRequest.Resume resume) {
      ByteBuffer body = head(RESUME, 2 * Long.BYTES);
      return wrap(body.putLong(resume.number()).putLong(resume.after()).rewind());
    } else if (request instanceof PeerRequest.Heartbeats heartbeats) {
      return list(HEARTBEATS, heartbeats.beats());
    }
    PeerRequest.TermProbe probe = (PeerRequest.TermProbe) request;
    return wrap(head(TERM_PROBE, 0)).concat(ByteString.copyFromUtf8(probe.asker()));
  }

  private static ByteString headOf(PeerRequest.ReadIndex read) {
    if (read.term().isEmpty()) {
      return headAndLong(read.byLease() ? LEASE_READ_INDEX : READ_INDEX, read.timeoutMillis());
    }
    ByteBuffer body =
        head(read.byLease() ? LEASE_READ_INDEX_IN_TERM : READ_INDEX_IN_TERM, 2 * Long.BYTES);
    return wrap(body.putLong(read.timeoutMillis()).putLong(read.term().getAsLong()).rewind());
  }

  /** A request for a group; null: the first group of the node. */
  static ByteString inGroup(@Nullable UUID group, ByteString request) {
    if (group == null) {
      return request;
    }
    ByteBuffer id = head(IN_GROUP, 2 * Long.BYTES);
    return wrap(id.putLong(group.getMostSignificantBits())
            .putLong(group.getLeastSignificantBits())
            .rewind())
        .concat(request);
  }

  /** Whether version 1 has this request between replicas. */
  static boolean knows(PeerRequest request) {
    return !(request instanceof PeerRequest.AskNodeStatus
        || request instanceof PeerRequest.CloseTimestamp
        || request instanceof PeerRequest.PrepareHandOver
        || request instanceof PeerRequest.Turn
        || request instanceof PeerRequest.Checksums
        || request instanceof PeerRequest.SubmitAll
        || request instanceof PeerRequest.Call);
  }

  static ByteString call(ByteString body) {
    return wrap(head(CALL, 0)).concat(body);
  }

  static ByteString result(ByteString body) {
    return wrap(head(RESULT, 0)).concat(body);
  }

  /** The body of a call; empty for another request. */
  static Optional<ByteString> callOf(ByteString request) throws IOException {
    return kindOf(request) == CALL ? Optional.of(request.substring(HEAD_BYTES)) : Optional.empty();
  }

  /** The body of a result; empty for another answer. */
  static Optional<ByteString> resultOf(ByteString answer) throws IOException {
    return kindOf(answer) == RESULT ? Optional.of(answer.substring(HEAD_BYTES)) : Optional.empty();
  }

  /** The group that a request is for; empty for the first group of the node. */
  static Optional<UUID> groupOf(ByteString bytes) {
    if (bytes.size() < HEAD_BYTES + 2 * Long.BYTES
        || bytes.byteAt(0) != VERSION
        || bytes.byteAt(1) != IN_GROUP) {
      return Optional.empty();
    }
    ByteBuffer id = bytes.substring(HEAD_BYTES).asReadOnlyByteBuffer();
    return Optional.of(new UUID(id.getLong(), id.getLong()));
  }

  /** The inner request of an {@code in group} request. */
  static ByteString withoutGroup(ByteString bytes) {
    return bytes.substring(HEAD_BYTES + 2 * Long.BYTES);
  }

  /** The bytes of an answer; the reply is not copied. */
  static ByteString encode(PeerAnswer answer) {
    if (answer instanceof PeerAnswer.Applied applied) {
      return wrap(head(APPLIED, 0)).concat(applied.reply());
    } else if (answer instanceof PeerAnswer.Term term) {
      ByteBuffer body = head(TERM, 2 * Long.BYTES);
      return wrap(body.putLong(term.term()).putLong(term.promiseMillis()).rewind());
    } else if (answer instanceof PeerAnswer.Index index) {
      return headAndLong(INDEX, index.index());
    } else if (answer instanceof PeerAnswer.BlobIs part) {
      return wrap(head(PART_IS, 0)).concat(part.content());
    } else if (answer instanceof PeerAnswer.BlobStored stored) {
      return wrap(head(PART_STORED, 1).put((byte) (stored.busy() ? 1 : 0)).rewind());
    } else if (answer instanceof PeerAnswer.Done) {
      return wrap(head(DONE, 0));
    } else if (answer instanceof PeerAnswer.Members members) {
      return wrap(head(MEMBERS, 0)).concat(ByteString.copyFromUtf8(MemberLines.write(members)));
    } else if (answer instanceof PeerAnswer.HandshakeResponse acquainted) {
      int flags =
          (acquainted.isAdmitted() ? REMEMBERS : 0)
              | (acquainted.outdatesAsker() ? OUTDATES_ASKER : 0)
              | (acquainted.beganWithAsker() ? BEGAN_WITH_ASKER : 0)
              | (acquainted.isAfterRemoval() ? AFTER_REMOVAL : 0);
      return wrap(
          head(ACQUAINTED, 2 * Long.BYTES + 1)
              .putLong(acquainted.term())
              .putLong(acquainted.epochMillis())
              .put((byte) flags)
              .rewind());
    } else if (answer instanceof PeerAnswer.Paused paused) {
      ByteBuffer body = head(PAUSED, 2 * Long.BYTES * (1 + paused.prepared().size()));
      body.putLong(paused.number()).putLong(paused.lastCommitTs());
      paused.prepared().forEach(id -> body.putLong(id.high()).putLong(id.low()));
      return wrap(body.rewind());
    } else if (answer instanceof PeerAnswer.Heartbeats heartbeats) {
      return list(HEARTBEAT_REPLIES, heartbeats.replies());
    } else if (answer instanceof PeerAnswer.Clock clock) {
      return wrap(
          head(CLOCK_SAYS, Long.BYTES + 1)
              .putLong(clock.epochMillis())
              .put((byte) clock.level())
              .rewind());
    }
    PeerAnswer.Refused refused = (PeerAnswer.Refused) answer;
    byte[] why = refused.why().getBytes(StandardCharsets.UTF_8);
    return wrap(
        head(REFUSED, 1 + why.length)
            .put((byte) REFUSALS.indexOf(refused.refusal()))
            .put(why)
            .rewind());
  }

  /**
   * Decodes a request.
   *
   * @throws IOException if the bytes are no request, or a request of another version
   */
  static PeerRequest decodeRequest(ByteString bytes) throws IOException {
    byte kind = kindOf(bytes);
    return switch (kind) {
      case SUBMIT -> {
        long timeoutMillis = longOf(bytes, HEAD_BYTES + Long.BYTES);
        yield new PeerRequest.Submit(bytes.substring(HEAD_BYTES + Long.BYTES), timeoutMillis);
      }
      case TERM_PROBE ->
          new PeerRequest.TermProbe(bytes.substring(HEAD_BYTES).toString(StandardCharsets.UTF_8));
      case READ_INDEX, LEASE_READ_INDEX -> {
        long timeoutMillis = longOf(bytes, HEAD_BYTES + Long.BYTES);
        yield new PeerRequest.ReadIndex(
            bytes.substring(HEAD_BYTES + Long.BYTES).toString(StandardCharsets.UTF_8),
            timeoutMillis,
            kind == LEASE_READ_INDEX);
      }
      case READ_INDEX_IN_TERM, LEASE_READ_INDEX_IN_TERM -> {
        int askerAt = Math.min(bytes.size(), HEAD_BYTES + 2 * Long.BYTES);
        ByteBuffer body = longsOf(bytes.substring(0, askerAt), 2);
        yield new PeerRequest.ReadIndex(
            textFrom(bytes, askerAt),
            body.getLong(),
            kind == LEASE_READ_INDEX_IN_TERM,
            OptionalLong.of(body.getLong()));
      }
      case TRANSFER -> {
        long timeoutMillis = longOf(bytes, HEAD_BYTES + Long.BYTES);
        yield new PeerRequest.Transfer(
            bytes.substring(HEAD_BYTES + Long.BYTES).toString(StandardCharsets.UTF_8),
            timeoutMillis);
      }
      case GREETING -> greetingOf(bytes);
      case CLOCK -> new PeerRequest.Clock();
      case ASK_MEMBERS -> new PeerRequest.AskMembers();
      case ADD_MEMBER -> {
        long timeoutMillis = longOf(bytes, HEAD_BYTES + Long.BYTES);
        String[] member = memberOf(textFrom(bytes, HEAD_BYTES + Long.BYTES));
        yield new PeerRequest.AddMember(member[0], member[1], timeoutMillis);
      }
      case REMOVE_MEMBER -> {
        long timeoutMillis = longOf(bytes, HEAD_BYTES + Long.BYTES);
        yield new PeerRequest.RemoveMember(textFrom(bytes, HEAD_BYTES + Long.BYTES), timeoutMillis);
      }
      case PAUSE -> new PeerRequest.Pause();
      case RESUME -> {
        ByteBuffer body = longsOf(bytes, 2);
        yield new PeerRequest.Resume(body.getLong(), body.getLong());
      }
      case HEARTBEATS -> new PeerRequest.Heartbeats(listOf(bytes));
      case STORE_PART ->
          new PeerRequest.StoreBlob(
              partOf(bytes), bytes.substring(HEAD_BYTES + Blob.ENCODED_BYTES));
      case FETCH_PART -> new PeerRequest.FetchBlob(partOf(bytes));
      case HOLDS_PARTS -> {
        ByteBuffer body = longsOf(bytes, 2);
        yield new PeerRequest.HoldsBlobs(body.getLong(), body.getLong());
      }
      default -> throw new IOException("received a request of unknown kind " + kind);
    };
  }

  /**
   * Decodes an answer.
   *
   * @throws IOException if the bytes are no answer, or an answer of another version
   */
  static PeerAnswer decodeAnswer(ByteString bytes) throws IOException {
    byte kind = kindOf(bytes);
    return switch (kind) {
      case APPLIED -> new PeerAnswer.Applied(bytes.substring(HEAD_BYTES));
      case TERM -> termOf(bytes);
      case INDEX -> new PeerAnswer.Index(longOf(bytes, bytes.size()));
      case REFUSED -> refusedOf(bytes);
      case DONE -> new PeerAnswer.Done();
      case ACQUAINTED -> acquaintedOf(bytes);
      case CLOCK_SAYS ->
          new PeerAnswer.Clock(longOf(bytes, bytes.size() - 1), bytes.byteAt(bytes.size() - 1));
      case MEMBERS -> MemberLines.read(textFrom(bytes, HEAD_BYTES));
      case PAUSED -> pausedOf(bytes);
      case HEARTBEAT_REPLIES -> new PeerAnswer.Heartbeats(listOf(bytes));
      case PART_IS -> new PeerAnswer.BlobIs(bytes.substring(HEAD_BYTES));
      case PART_STORED -> storedOf(bytes);
      default -> throw new IOException("received a response of unknown kind " + kind);
    };
  }

  private static PeerRequest greetingOf(ByteString bytes) throws IOException {
    String text =
        bytes.substring(Math.min(HEAD_BYTES + 1, bytes.size())).toString(StandardCharsets.UTF_8);
    String[] parts = text.split(" ", -1);
    if (parts.length != 4 || text.chars().anyMatch(Character::isISOControl)) {
      throw new IOException("malformed handshake: the sender's id is missing");
    }
    return new PeerRequest.HandshakeRequest(
        parts[1],
        parts[0],
        (bytes.byteAt(HEAD_BYTES) & REMEMBERS) != 0,
        new TreeSet<>(List.of(parts[2].split(",", -1))),
        parts[3]);
  }

  private static String[] memberOf(String text) throws IOException {
    String[] idAndAddress = text.split("=", -1);
    if (idAndAddress.length != 2) {
      throw new IOException("malformed member entry: expected id=address");
    }
    return idAndAddress;
  }

  private static String textFrom(ByteString bytes, int begin) {
    return bytes.substring(begin).toString(StandardCharsets.UTF_8);
  }

  private static PeerAnswer acquaintedOf(ByteString bytes) throws IOException {
    long term = longOf(bytes, HEAD_BYTES + Long.BYTES);
    if (bytes.size() <= HEAD_BYTES + 2 * Long.BYTES) {
      throw new IOException("truncated handshake response of " + bytes.size() + " bytes");
    }
    byte flags = bytes.byteAt(HEAD_BYTES + 2 * Long.BYTES);
    return new PeerAnswer.HandshakeResponse(
        term,
        (flags & REMEMBERS) != 0,
        (flags & OUTDATES_ASKER) != 0,
        (flags & BEGAN_WITH_ASKER) != 0,
        (flags & AFTER_REMOVAL) != 0,
        bytes.substring(HEAD_BYTES + Long.BYTES).asReadOnlyByteBuffer().getLong());
  }

  private static PeerAnswer termOf(ByteString bytes) throws IOException {
    ByteBuffer body = longsOf(bytes, 2);
    return new PeerAnswer.Term(body.getLong(), body.getLong());
  }

  private static PeerAnswer pausedOf(ByteString bytes) throws IOException {
    int pairs = (bytes.size() - HEAD_BYTES) / (2 * Long.BYTES);
    ByteBuffer body = longsOf(bytes, Math.max(2, 2 * pairs));
    long number = body.getLong();
    long lastCommitTs = body.getLong();
    List<TransactionId> prepared = new ArrayList<>();
    while (body.hasRemaining()) {
      prepared.add(new TransactionId(body.getLong(), body.getLong()));
    }
    return new PeerAnswer.Paused(number, lastCommitTs, prepared);
  }

  private static ByteString list(byte kind, List<ByteString> elements) {
    ByteString all = wrap(head(kind, 0));
    for (ByteString element : elements) {
      all = all.concat(wrap(ByteBuffer.allocate(Integer.BYTES).putInt(0, element.size())));
      all = all.concat(element);
    }
    return all;
  }

  private static List<ByteString> listOf(ByteString bytes) throws IOException {
    List<ByteString> elements = new ArrayList<>();
    int at = HEAD_BYTES;
    while (at < bytes.size()) {
      int begin = at + Integer.BYTES;
      int length =
          begin > bytes.size() ? -1 : bytes.substring(at, begin).asReadOnlyByteBuffer().getInt();
      if (length < 0 || length > bytes.size() - begin) {
        throw new IOException("truncated message of " + bytes.size() + " bytes");
      }
      at = begin + length;
      elements.add(bytes.substring(begin, at));
    }
    return elements;
  }

  /* A body of the given count of numbers, and nothing else. */
  private static ByteBuffer longsOf(ByteString bytes, int count) throws IOException {
    if (bytes.size() != HEAD_BYTES + count * Long.BYTES) {
      throw new IOException("malformed message: unexpected length of " + bytes.size() + " bytes");
    }
    return bytes.substring(HEAD_BYTES).asReadOnlyByteBuffer();
  }

  private static ByteString part(byte kind, Blob blob) {
    return wrap(head(kind, Blob.ENCODED_BYTES).put(blob.encode()).rewind());
  }

  private static Blob partOf(ByteString bytes) throws IOException {
    try {
      int end = Math.min(bytes.size(), HEAD_BYTES + Blob.ENCODED_BYTES);
      return Blob.decode(bytes.substring(HEAD_BYTES, end).toByteArray());
    } catch (MalformedCommandException e) {
      throw new IOException(e);
    }
  }

  private static PeerAnswer storedOf(ByteString bytes) throws IOException {
    int busy = bytes.size() == HEAD_BYTES + 1 ? bytes.byteAt(HEAD_BYTES) : -1;
    if (busy != 0 && busy != 1) {
      throw new IOException("malformed response to a request to store a blob");
    }
    return new PeerAnswer.BlobStored(busy == 1);
  }

  private static PeerAnswer refusedOf(ByteString bytes) throws IOException {
    int code = bytes.size() > HEAD_BYTES ? bytes.byteAt(HEAD_BYTES) : -1;
    if (code < 0 || code >= REFUSALS.size()) {
      throw new IOException("the peer rejected the request with an error of unknown kind " + code);
    }
    Refusal refusal = REFUSALS.get(code);
    return new PeerAnswer.Refused(
        refusal, bytes.substring(HEAD_BYTES + 1).toString(StandardCharsets.UTF_8));
  }

  private static byte kindOf(ByteString bytes) throws IOException {
    if (bytes.size() < HEAD_BYTES) {
      throw new IOException("message too short: " + bytes.size() + " bytes");
    }
    if (bytes.byteAt(0) != VERSION) {
      throw new IOException("unsupported message version " + bytes.byteAt(0));
    }
    return bytes.byteAt(1);
  }

  /* The number behind the head; it ends where the message, or its fixed part, must end. */
  private static long longOf(ByteString bytes, int end) throws IOException {
    if (end != HEAD_BYTES + Long.BYTES || bytes.size() < end) {
      throw new IOException("malformed message: unexpected length of " + bytes.size() + " bytes");
    }
    return bytes.substring(HEAD_BYTES, end).asReadOnlyByteBuffer().getLong();
  }

  private static ByteString headAndLong(byte kind, long value) {
    return wrap(head(kind, Long.BYTES).putLong(value).rewind());
  }

  private static ByteBuffer head(byte kind, int bodyBytes) {
    ByteBuffer buffer = ByteBuffer.allocate(HEAD_BYTES + bodyBytes).put(VERSION).put(kind);
    return bodyBytes == 0 ? buffer.rewind() : buffer;
  }

  private static ByteString wrap(ByteBuffer buffer) {
    return UnsafeByteOperations.unsafeWrap(buffer);
  }
}
