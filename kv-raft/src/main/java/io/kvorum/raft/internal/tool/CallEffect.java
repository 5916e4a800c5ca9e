// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.rpc.NeverSentException;
import io.kvorum.raft.internal.rpc.PeerAnswer;
import io.kvorum.raft.internal.rpc.Refusal;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** What a call does to the group. It decides what the caller knows when no result comes. */
public enum CallEffect {
  /** The call changes nothing. */
  READS,

  /** The call may take effect although its answer is lost. */
  CHANGES;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /**
   * The content of an answer. The future fails with the exception that a refusal or a loss stands
   * for.
   */
  public CompletableFuture<ByteString> result(String address, CompletableFuture<PeerAnswer> asked) {
    return asked.handle(
        (answer, error) -> {
          if (answer instanceof PeerAnswer.Result result) {
            return result.content();
          } else if (answer instanceof PeerAnswer.Refused refused) {
            throw refusal(refused.refusal(), address + ": " + refused.why());
          } else if (error == null) {
            throw lost(address + " has answered " + answer, null);
          }
          throw lost(
              address + " does not answer: " + CompletionCause.reason(error),
              CompletionCause.of(error));
        });
  }

  /** The exception for a call whose answer has not come. */
  public KvException lost(String why, @Nullable Throwable cause) {
    return this == READS || cause instanceof NeverSentException
        ? new UnavailableException(why, cause)
        : new OutcomeUnknownException(
            "the outcome is unknown, the change may have taken effect: " + why, cause);
  }

  /* A replica says OUTCOME_UNKNOWN for each error without a code of its own, also of a read. */
  private RuntimeException refusal(Refusal refusal, String why) {
    return switch (refusal) {
      case NOT_LEADER, UNAVAILABLE -> new UnavailableException(why, null);
      case OVERLOADED -> new OverloadedException(why, RETRY_AFTER);
      case DISK_FULL -> new DiskFullException(why, RETRY_AFTER);
      case INVALID -> new InvalidArgumentException(why);
      case STOPPED -> new StoreFailedException(why, null);
      case OUTCOME_UNKNOWN -> this == READS ? new KvException(why) : lost(why, null);
    };
  }
}
