// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto.Kind;
import io.kvorum.raft.internal.net.protocol.NodeProto.EventProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PairProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.RangeProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto.Consistency;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Turns the values of the API into those of {@code node.proto} and back. */
public final class Protos {

  private Protos() {}

  /** Without a copy: the array must not change any more. */
  public static ByteString bytes(byte[] bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  public static PairProto pair(long first, long second) {
    return PairProto.newBuilder().setFirst(first).setSecond(second).build();
  }

  public static RangeProto range(KeyRange range) {
    RangeProto.Builder proto = RangeProto.newBuilder();
    Optional.ofNullable(range.start()).map(Protos::bytes).ifPresent(proto::setStart);
    Optional.ofNullable(range.end()).map(Protos::bytes).ifPresent(proto::setEnd);
    return proto.build();
  }

  public static KeyRange range(RangeProto proto) {
    return KeyRange.of(
        proto.hasStart() ? proto.getStart().toByteArray() : null,
        proto.hasEnd() ? proto.getEnd().toByteArray() : null);
  }

  /** A read for which the member finds the timestamp. */
  public static ReadProto.Builder read(ReadOptions options) {
    ReadProto.Builder read = ReadProto.newBuilder();
    return switch (options) {
      case ReadOptions.AtLeast atLeast ->
          read.setConsistency(Consistency.AT_LEAST).setValue(atLeast.commitTs());
      case ReadOptions.At at -> read.setConsistency(Consistency.AT).setValue(at.timestamp());
      case ReadOptions.Stale stale ->
          read.setConsistency(Consistency.STALE)
              .setValue(TimeUnit.MILLISECONDS.convert(stale.maxAge()));
      case ReadOptions.Lease _ -> read.setConsistency(Consistency.LEASE);
      case ReadOptions.Linearizable _ ->
          read.setIsDefault(ReadKind.of(options) == ReadKind.DEFAULT);
    };
  }

  /** A read at a timestamp that the client has found. */
  public static ReadProto.Builder applied(long ts) {
    return ReadProto.newBuilder().setConsistency(Consistency.APPLIED).setValue(ts);
  }

  /** Whether the client has found the timestamp of a read. */
  public static boolean isApplied(ReadProto read) {
    return read.getConsistency() == Consistency.APPLIED
        || read.getConsistency() == Consistency.APPLIED_OR_TIMEOUT;
  }

  /** The options of any other read. */
  public static ReadOptions options(ReadProto read) {
    return switch (read.getConsistency()) {
      case LINEARIZABLE -> read.getIsDefault() ? DefaultRead.OPTIONS : ReadOptions.linearizable();
      case LEASE -> ReadOptions.lease();
      case AT_LEAST -> ReadOptions.atLeast(read.getValue());
      case AT -> ReadOptions.at(read.getValue());
      case STALE -> ReadOptions.stale(Duration.ofMillis(read.getValue()));
      case APPLIED, APPLIED_OR_TIMEOUT, UNRECOGNIZED ->
          throw new InvalidArgumentException(
              "unknown read consistency " + read.getConsistencyValue());
    };
  }

  /** An entry as a scan shows it. */
  public static KeyValue entry(EntryProto entry) {
    byte[] key = entry.getKey().toByteArray();
    return isLarge(entry)
        ? KeyValue.large(key, entry.getLargeLength())
        : new KeyValue(key, entry.getValue().toByteArray());
  }

  public static StoredEntry stored(EntryProto entry) {
    return new StoredEntry(entry(entry), entry.getCommitTs(), entry.getExpireAt());
  }

  public static boolean isLarge(EntryProto entry) {
    return entry.getKind() == Kind.LARGE_VALUE;
  }

  /**
   * The value of an entry.
   *
   * @throws LargeValueException if the value is large
   */
  public static byte[] value(EntryProto entry) {
    if (isLarge(entry)) {
      throw new LargeValueException(entry.getKey().toByteArray(), entry.getLargeLength());
    }
    return entry.getValue().toByteArray();
  }

  public static EventProto event(CommitEvent event) {
    EventProto.Builder proto = EventProto.newBuilder().setCommitTs(event.commitTs());
    event.changes().forEach(change -> proto.addChanges(change(change)));
    return proto.build();
  }

  public static CommitEvent event(EventProto proto) {
    return new CommitEvent(
        proto.getCommitTs(), proto.getChangesList().stream().map(Protos::change).toList());
  }

  private static EntryProto.Builder change(Change change) {
    EntryProto.Builder proto = EntryProto.newBuilder();
    return switch (change) {
      case Change.Put put ->
          proto.setKey(bytes(put.key())).setValue(bytes(put.value())).setExpireAt(put.expireAt());
      case Change.PutLarge large ->
          proto
              .setKind(Kind.LARGE_VALUE)
              .setKey(bytes(large.key()))
              .setLargeLength(large.length())
              .setExpireAt(large.expireAt());
      case Change.Delete delete -> proto.setKind(Kind.DELETED).setKey(bytes(delete.key()));
      case Change.DeletePrefix prefix -> {
        Optional.ofNullable(prefix.excludePrefix()).map(Protos::bytes).ifPresent(proto::setValue);
        yield proto.setKind(Kind.PREFIX_DELETED).setKey(bytes(prefix.prefix()));
      }
    };
  }

  private static Change change(EntryProto proto) {
    byte[] key = proto.getKey().toByteArray();
    byte[] value = proto.getValue().toByteArray();
    return switch (proto.getKind()) {
      case VALUE -> new Change.Put(key, value, proto.getExpireAt());
      case LARGE_VALUE -> new Change.PutLarge(key, proto.getLargeLength(), proto.getExpireAt());
      case DELETED -> new Change.Delete(key);
      case PREFIX_DELETED -> new Change.DeletePrefix(key, proto.hasValue() ? value : null);
      case UNRECOGNIZED ->
          throw new KvException(
              "this release does not support changes of kind "
                  + proto.getKindValue()
                  + "; upgrade to a newer release");
    };
  }
}
