// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.DiskError;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.raft.internal.client.WrongShardException;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.tool.Parts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * How an answer begins, and how an exception crosses from one node to another: as its type, with
 * its text and its fields.
 */
enum Problem {
  NOT_HELD(1),
  COMPACTED(2),
  UNAVAILABLE(3),
  INVALID(4),
  OTHER(5),
  FAILED(6),
  CORRUPT(7),
  OVERLOADED(8),
  DISK_FULL(9),
  UPGRADE_INCOMPLETE(10),
  OUTCOME_UNKNOWN(11),
  UNKNOWN_GROUP(12);

  private static final int NONE = 0;

  private final int code;

  Problem(int code) {
    this.code = code;
  }

  /** An answer without one; the result follows. */
  static Parts.Writer none() {
    return new Parts.Writer().kind(NONE);
  }

  /**
   * An answer that says what was wrong.
   *
   * @param asked the timestamp that was asked for
   */
  static ByteString answer(Throwable error, long asked) {
    RuntimeException cause = Waiting.forCaller(error);
    long first = 0;
    long second = 0;
    List<String> names = List.of();
    if (cause instanceof ReadTimestampCompactedException compacted) {
      first = asked;
      second = compacted.oldestReadable();
    } else if (cause instanceof UpgradeIncompleteException upgrade) {
      names = upgrade.members();
    } else if (cause instanceof TryLaterException later) {
      first = later.retryAfter().toMillis();
    }
    Parts.Writer answer =
        new Parts.Writer()
            .kind(of(cause).code)
            .number(first)
            .number(second)
            .bytes(DiskError.reason(cause).getBytes(UTF_8));
    names.forEach(name -> answer.bytes(name.getBytes(UTF_8)));
    return answer.message();
  }

  private static Problem of(RuntimeException cause) {
    if (WrongShardException.isReasonOf(cause)) {
      return NOT_HELD;
    } else if (cause instanceof ReadTimestampCompactedException) {
      return COMPACTED;
    } else if (cause instanceof OverloadedException) {
      return OVERLOADED;
    } else if (cause instanceof DiskFullException) {
      return DISK_FULL;
    } else if (cause instanceof UpgradeIncompleteException) {
      return UPGRADE_INCOMPLETE;
    } else if (cause instanceof UnavailableException) {
      return UNAVAILABLE;
    } else if (cause instanceof InvalidArgumentException) {
      return INVALID;
    } else if (cause instanceof StoreCorruptException) {
      return CORRUPT;
    } else if (cause instanceof StoreFailedException) {
      return FAILED;
    } else if (cause instanceof OutcomeUnknownException) {
      return OUTCOME_UNKNOWN;
    }
    return cause instanceof UnknownGroupException ? UNKNOWN_GROUP : OTHER;
  }

  /** The result of an answer; throws the problem that it holds otherwise. */
  static Parts.Reader result(ByteString answer) throws IOException {
    Parts.Reader parts = new Parts.Reader(answer);
    int code = parts.kind();
    if (code == NONE) {
      return parts;
    }
    long first = parts.number();
    long second = parts.number();
    String why = new String(parts.present(), UTF_8);
    List<String> names = new ArrayList<>();
    while (!parts.isAtEnd()) {
      names.add(new String(parts.present(), UTF_8));
    }
    throw switch (of(code)) {
      case NOT_HELD -> WrongShardException.forCaller();
      case COMPACTED -> new ReadTimestampCompactedException(first, second);
      case UNAVAILABLE -> new UnavailableException(why, null);
      case INVALID -> new InvalidArgumentException(why);
      case OTHER -> new KvException(why);
      case FAILED -> new StoreFailedException(why, null);
      case CORRUPT -> new StoreCorruptException(why, null);
      case OVERLOADED -> new OverloadedException(why, Duration.ofMillis(first));
      case DISK_FULL -> new DiskFullException(why, Duration.ofMillis(first));
      case UPGRADE_INCOMPLETE -> new UpgradeIncompleteException(why, names);
      case OUTCOME_UNKNOWN -> new OutcomeUnknownException(why, null);
      case UNKNOWN_GROUP -> new UnknownGroupException(why);
    };
  }

  /* A later release may know more. */
  private static Problem of(int code) {
    for (Problem problem : values()) {
      if (problem.code == code) {
        return problem;
      }
    }
    return OTHER;
  }

  /**
   * Whether something is wrong with the replica that was asked, so that another one may answer: it
   * is behind, stops, has failed, or has met what nobody expected.
   */
  static boolean isOfReplica(RuntimeException problem) {
    return problem.getClass() == KvException.class
        || problem instanceof StoreFailedException
        || (problem instanceof UnavailableException && !WrongShardException.isReasonOf(problem));
  }
}
