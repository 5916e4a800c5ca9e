// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.Status;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The codes of the calls of version 1, and the problem with which some of their answers begin. */
final class Calls {

  static final int STATUS = 1;
  static final int GET = 2;
  static final int WRITE = 3;
  static final int ENTRIES = 4;
  static final int NEXT = 5;
  static final int COPY = 6;
  static final int PART = 7;
  static final int DONE = 8;
  static final int RELOCATE = 9;
  static final int FIND = 32;
  static final int GET_AT = 33;
  static final int SCAN_AT = 34;
  static final int RECORD = 35;
  static final int RECORDS = 36;
  static final int TIME = 37;
  static final int RANGES = 48;
  static final int MOVE = 49;
  static final int BALANCE = 50;
  static final int SPLIT = 51;

  /** The length that stands for a value that is not large. */
  static final long NOT_LARGE = -1;

  private static final int NO_PROBLEM = 0;

  /** Each problem is encoded as its index in this list, from 1. */
  private static final List<StatusProto.Type> PROBLEMS =
      List.of(
          StatusProto.Type.WRONG_SHARD,
          StatusProto.Type.COMPACTED,
          StatusProto.Type.UNAVAILABLE,
          StatusProto.Type.INVALID_ARGUMENT,
          StatusProto.Type.OTHER,
          StatusProto.Type.STORE_FAILED,
          StatusProto.Type.STORE_CORRUPT,
          StatusProto.Type.OVERLOADED,
          StatusProto.Type.DISK_FULL,
          StatusProto.Type.UPGRADE_INCOMPLETE,
          StatusProto.Type.OUTCOME_UNKNOWN,
          StatusProto.Type.UNKNOWN_GROUP);

  private Calls() {}

  /** Whether the answer to a call begins with a problem code, which may say "no problem". */
  static boolean tellsProblem(int call) {
    return call >= FIND;
  }

  /** An answer without a problem; the result follows. */
  static Parts.Writer noProblem() {
    return new Parts.Writer().kind(NO_PROBLEM);
  }

  /**
   * An answer that says what was wrong.
   *
   * @param asked the timestamp that was asked for
   */
  static ByteString problem(StatusProto status, long asked) {
    StatusProto.Type type =
        status.getCause().getType() == StatusProto.Type.WRONG_SHARD
            ? StatusProto.Type.WRONG_SHARD
            : status.getType();
    boolean isCompacted = type == StatusProto.Type.COMPACTED;
    Parts.Writer answer =
        new Parts.Writer()
            .kind(1 + PROBLEMS.indexOf(PROBLEMS.contains(type) ? type : StatusProto.Type.OTHER))
            .number(isCompacted ? asked : TimeUnit.NANOSECONDS.toMillis(status.getNumber()))
            .number(isCompacted ? status.getNumber() : 0)
            .bytes(status.getMessage().getBytes(UTF_8));
    status.getNamesList().forEach(name -> answer.bytes(name.getBytes(UTF_8)));
    return answer.message();
  }

  /** The problem of an answer; empty if its result follows. An unknown kind counts as any other. */
  static Optional<StatusProto> problem(Parts.Reader answer) throws IOException {
    int code = answer.kind();
    if (code == NO_PROBLEM) {
      return Optional.empty();
    }
    StatusProto.Type type =
        code < 0 || code > PROBLEMS.size() ? StatusProto.Type.OTHER : PROBLEMS.get(code - 1);
    long first = answer.number();
    long second = answer.number();
    StatusProto.Builder status =
        StatusProto.newBuilder()
            .setType(type)
            .setNumber(
                type == StatusProto.Type.COMPACTED ? second : TimeUnit.MILLISECONDS.toNanos(first))
            .setMessage(Parts.text(answer));
    while (!answer.isAtEnd()) {
      status.addNames(Parts.text(answer));
    }
    return Optional.of(
        type == StatusProto.Type.WRONG_SHARD
            ? Status.of(WrongShardException.forCaller())
            : status.build());
  }
}
