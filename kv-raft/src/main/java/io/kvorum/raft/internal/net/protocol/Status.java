// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.AddressInUseException;
import io.kvorum.api.CancelledException;
import io.kvorum.api.CodecException;
import io.kvorum.api.ConflictException;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.DiskError;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KvException;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.RequestId;
import io.kvorum.api.SnapshotFormatException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.internal.net.protocol.NodeProto.PairProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Carries an exception to another node, with its type, its message and its fields. */
public final class Status {

  private static final int MAX_CAUSES = 4;

  private static final Map<Class<?>, StatusProto.Type> TYPES =
      Map.ofEntries(
          Map.entry(InvalidArgumentException.class, StatusProto.Type.INVALID_ARGUMENT),
          Map.entry(NotLeaderHereException.class, StatusProto.Type.NOT_LEADER),
          Map.entry(NotConfirmedException.class, StatusProto.Type.NOT_CONFIRMED),
          Map.entry(WrongShardException.class, StatusProto.Type.WRONG_SHARD),
          Map.entry(UnavailableException.class, StatusProto.Type.UNAVAILABLE),
          Map.entry(LockBusyException.class, StatusProto.Type.LOCK_BUSY),
          Map.entry(OverloadedException.class, StatusProto.Type.OVERLOADED),
          Map.entry(DiskFullException.class, StatusProto.Type.DISK_FULL),
          Map.entry(UpgradeIncompleteException.class, StatusProto.Type.UPGRADE_INCOMPLETE),
          Map.entry(OutcomeUnknownException.class, StatusProto.Type.OUTCOME_UNKNOWN),
          Map.entry(StoreFailedException.class, StatusProto.Type.STORE_FAILED),
          Map.entry(StoreCorruptException.class, StatusProto.Type.STORE_CORRUPT),
          Map.entry(StoreLockedException.class, StatusProto.Type.STORE_LOCKED),
          Map.entry(ReadTimestampCompactedException.class, StatusProto.Type.COMPACTED),
          Map.entry(WriteConflictException.class, StatusProto.Type.WRITE_CONFLICT),
          Map.entry(KeyLockedException.class, StatusProto.Type.KEY_LOCKED),
          Map.entry(LockLostException.class, StatusProto.Type.LOCK_LOST),
          Map.entry(LargeValueException.class, StatusProto.Type.LARGE_VALUE),
          Map.entry(CodecException.class, StatusProto.Type.CODEC),
          Map.entry(UnknownGroupException.class, StatusProto.Type.UNKNOWN_GROUP),
          Map.entry(GroupExistsException.class, StatusProto.Type.GROUP_EXISTS),
          Map.entry(AddressInUseException.class, StatusProto.Type.ADDRESS_IN_USE),
          Map.entry(CancelledException.class, StatusProto.Type.CANCELLED),
          Map.entry(SnapshotFormatException.class, StatusProto.Type.SNAPSHOT_FORMAT),
          Map.entry(KvException.class, StatusProto.Type.OTHER));

  private Status() {}

  /** The status of a failure. An exception that is not Kvorum's arrives as a plain KvException. */
  public static StatusProto of(Throwable error) {
    return of(CompletionCause.of(error), MAX_CAUSES);
  }

  private static StatusProto of(Throwable error, int causes) {
    StatusProto.Builder status = StatusProto.newBuilder();
    StatusProto.Type type = typeOf(error);
    if (type == null) {
      return status.setMessage("the call failed: " + error).build();
    }
    status.setType(type).setMessage(DiskError.reason(error));
    if (error instanceof UpgradeIncompleteException upgrade) {
      status.addAllNames(upgrade.members());
    } else if (error instanceof LockBusyException busy) {
      status.addAllNames(busy.holders());
    } else if (error instanceof TryLaterException later) {
      status.setNumber(later.retryAfter().toNanos());
    } else if (error instanceof OutcomeUnknownException unknown) {
      unknown
          .requestId()
          .ifPresent(id -> status.setRequestId(Protos.pair(id.session(), id.sequence())));
    } else if (error instanceof ReadTimestampCompactedException compacted) {
      status.setNumber(compacted.oldestReadable());
    } else if (error instanceof LargeValueException large) {
      status.setNumber(large.length());
    } else if (error instanceof CodecException codec) {
      status.setKey(Protos.bytes(codec.key()));
    } else if (error instanceof ConflictException conflict) {
      status.setKey(Protos.bytes(conflict.key()));
      if (error instanceof WriteConflictException write) {
        status.addNames(write.kind().name());
      }
    }
    Throwable cause = error.getCause();
    if (causes > 0 && cause != null && typeOf(cause) != null) {
      status.setCause(of(cause, causes - 1));
    }
    return status.build();
  }

  private static StatusProto.@Nullable Type typeOf(Throwable error) {
    for (Class<?> type = error.getClass(); type != null; type = type.getSuperclass()) {
      if (TYPES.containsKey(type)) {
        return TYPES.get(type);
      }
    }
    return null;
  }

  /** The exception that a status was made of. */
  public static RuntimeException exception(StatusProto status) {
    RuntimeException made = make(status, status.hasCause() ? exception(status.getCause()) : null);
    return made instanceof KvException ours ? ours.withMessage(status.getMessage()) : made;
  }

  private static RuntimeException make(StatusProto status, @Nullable RuntimeException cause) {
    String why = status.getMessage();
    byte[] key = status.getKey().toByteArray();
    long number = status.getNumber();
    PairProto id = status.getRequestId();
    return switch (status.getType()) {
      case INVALID_ARGUMENT -> new InvalidArgumentException(why);
      case NOT_LEADER -> new NotLeaderHereException(why);
      case NOT_CONFIRMED -> new NotConfirmedException(why);
      case WRONG_SHARD -> new WrongShardException();
      case UNAVAILABLE -> new UnavailableException(why, cause);
      case LOCK_BUSY -> new LockBusyException("", Duration.ZERO, status.getNamesList());
      case OVERLOADED -> new OverloadedException(why, Duration.ofNanos(number));
      case DISK_FULL -> new DiskFullException(why, Duration.ofNanos(number));
      case UPGRADE_INCOMPLETE -> new UpgradeIncompleteException(why, status.getNamesList());
      case OUTCOME_UNKNOWN ->
          status.hasRequestId()
              ? new OutcomeUnknownException(
                  why, new RequestId(id.getFirst(), id.getSecond()), cause)
              : new OutcomeUnknownException(why, cause);
      case STORE_FAILED -> new StoreFailedException(why, cause);
      case STORE_CORRUPT -> new StoreCorruptException(why, cause);
      case STORE_LOCKED -> new StoreLockedException(why, cause);
      case COMPACTED -> new ReadTimestampCompactedException(why, number);
      case WRITE_CONFLICT ->
          new WriteConflictException(
              Stream.of(ConflictKind.values())
                  .filter(kind -> status.getNamesList().contains(kind.name()))
                  .findAny()
                  .orElse(ConflictKind.WRITE),
              key);
      case KEY_LOCKED -> new KeyLockedException(key);
      case LOCK_LOST -> new LockLostException("", key);
      case LARGE_VALUE -> new LargeValueException(key, number);
      case CODEC -> new CodecException("", key, cause == null ? new KvException(why) : cause);
      case UNKNOWN_GROUP -> new UnknownGroupException(why);
      case GROUP_EXISTS -> new GroupExistsException(why);
      case ADDRESS_IN_USE -> new AddressInUseException(why, cause);
      case CANCELLED -> new CancelledException(why);
      case SNAPSHOT_FORMAT -> new SnapshotFormatException(why, cause);
      case OTHER, UNRECOGNIZED -> new KvException(why, cause);
    };
  }

  /**
   * Whether something is wrong with the replica that was asked, so that another replica may answer:
   * the replica is behind, starts, stops, has failed, or has met an unexpected error.
   */
  public static boolean isOfReplica(StatusProto status) {
    return switch (status.getType()) {
      case OTHER, UNRECOGNIZED, NOT_LEADER, NOT_CONFIRMED, STORE_FAILED, STORE_CORRUPT -> true;
      case UNAVAILABLE -> status.getCause().getType() != StatusProto.Type.WRONG_SHARD;
      default -> false;
    };
  }
}
