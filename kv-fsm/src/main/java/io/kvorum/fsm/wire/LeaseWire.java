// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.fsm.wire.WireProto.LeaseProto;
import io.kvorum.fsm.wire.WireProto.LeaseReplyProto;
import io.kvorum.fsm.wire.WireProto.LeaseStepProto;
import io.kvorum.fsm.wire.WireProto.LeaseStepProto.Kind;
import io.kvorum.fsm.wire.WireProto.StepResultProto;
import io.kvorum.fsm.wire.WireProto.UuidProto;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageOrBuilder;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** The requests of leases and their replies, to and from protobuf messages. */
final class LeaseWire {

  private LeaseWire() {}

  static LeaseProto toProto(LeaseBatch batch) {
    LeaseProto.Builder proto =
        LeaseProto.newBuilder()
            .setLease(toProto(batch.lease()))
            .setSequence(batch.sequence())
            .setAcknowledged(batch.acknowledged())
            .setTimeToLiveMillis(batch.timeToLiveMillis())
            .setOwner(batch.owner())
            .setEnds(batch.ends());
    batch.steps().forEach(step -> proto.addSteps(toProto(step)));
    return proto.build();
  }

  static LeaseBatch toBatch(LeaseProto proto) {
    checkKnown(proto);
    return new LeaseBatch(
        toUuid(proto.getLease()),
        proto.getSequence(),
        proto.getAcknowledged(),
        proto.getTimeToLiveMillis(),
        proto.getOwner(),
        proto.getStepsList().stream().map(LeaseWire::toStep).toList(),
        proto.getEnds());
  }

  private static LeaseStepProto toProto(LeaseStep step) {
    LeaseStepProto.Builder proto = LeaseStepProto.newBuilder().setEntry(toProto(step.entry()));
    switch (step) {
      case LeaseStep.Acquire acquire -> {
        proto.setKind(Kind.ACQUIRE).setLock(acquire.lock()).setPermits(acquire.permits());
        proto.setHolder(acquire.holder()).setWaits(acquire.waits()).setSince(acquire.since());
      }
      case LeaseStep.Keep keep -> {
        proto.setKind(Kind.KEEP).setLock(keep.lock()).setPermits(keep.permits());
        proto.setSeat(keep.seat());
      }
      case LeaseStep.Release release -> {
        proto.setKind(Kind.RELEASE).setLock(release.lock()).setPermits(release.permits());
        proto.setSince(release.since());
      }
      case LeaseStep.Announce announce -> {
        proto.setKind(Kind.ANNOUNCE).setOverwrites(announce.overwrites());
        proto.setKey(UnsafeByteOperations.unsafeWrap(announce.key()));
        proto.setValue(UnsafeByteOperations.unsafeWrap(announce.value()));
      }
      case LeaseStep.Withdraw withdraw -> {
        proto.setKind(Kind.WITHDRAW);
        proto.setKey(UnsafeByteOperations.unsafeWrap(withdraw.key()));
        proto.setValue(UnsafeByteOperations.unsafeWrap(withdraw.value()));
      }
    }
    return proto.build();
  }

  private static LeaseStep toStep(LeaseStepProto step) {
    checkKnown(step);
    UUID entry = toUuid(step.getEntry());
    return switch (step.getKind()) {
      case ACQUIRE ->
          new LeaseStep.Acquire(
              entry,
              step.getLock(),
              step.getPermits(),
              step.getHolder(),
              step.getWaits(),
              step.getSince());
      case KEEP -> new LeaseStep.Keep(entry, step.getLock(), step.getPermits(), step.getSeat());
      case RELEASE ->
          new LeaseStep.Release(entry, step.getLock(), step.getPermits(), step.getSince());
      case ANNOUNCE ->
          new LeaseStep.Announce(
              entry,
              step.getKey().toByteArray(),
              step.getValue().toByteArray(),
              step.getOverwrites());
      case WITHDRAW ->
          new LeaseStep.Withdraw(entry, step.getKey().toByteArray(), step.getValue().toByteArray());
      case UNSPECIFIED, UNRECOGNIZED -> throw unknown();
    };
  }

  static LeaseReplyProto toProto(LeaseReply reply) {
    LeaseReplyProto.Builder proto =
        LeaseReplyProto.newBuilder()
            .setStatus(number(reply.status()))
            .setCommitTs(reply.commitTs());
    reply.results().forEach(result -> proto.addResults(toProto(result)));
    reply.notices().forEach(notice -> proto.addNotices(toProto(notice)));
    return proto.build();
  }

  static LeaseReply toReply(LeaseReplyProto proto) {
    checkKnown(proto);
    return new LeaseReply(
        constant(LeaseReply.Status.values(), proto.getStatus()),
        proto.getCommitTs(),
        proto.getResultsList().stream().map(LeaseWire::toResult).toList(),
        proto.getNoticesList().stream().map(LeaseWire::toResult).toList());
  }

  static StepResultProto toProto(StepResult result) {
    return StepResultProto.newBuilder()
        .setEntry(toProto(result.entry()))
        .setKind(number(result.kind()))
        .setSeat(result.seat())
        .setTimestamp(result.timestamp())
        .setWhy(result.why())
        .build();
  }

  static StepResult toResult(StepResultProto proto) {
    checkKnown(proto);
    return new StepResult(
        toUuid(proto.getEntry()),
        constant(StepResult.Kind.values(), proto.getKind()),
        proto.getSeat(),
        proto.getTimestamp(),
        proto.getWhy());
  }

  private static UuidProto toProto(UUID id) {
    return UuidProto.newBuilder()
        .setHigh(id.getMostSignificantBits())
        .setLow(id.getLeastSignificantBits())
        .build();
  }

  private static UUID toUuid(UuidProto proto) {
    checkKnown(proto);
    return new UUID(proto.getHigh(), proto.getLow());
  }

  @SuppressWarnings("EnumOrdinal") // both enums say that their order is the format
  private static int number(Enum<?> constant) {
    return constant.ordinal();
  }

  private static <E> E constant(E[] all, int number) {
    if (number < 0 || number >= all.length) {
      throw unknown();
    }
    return all[number];
  }

  private static void checkKnown(MessageOrBuilder message) {
    if (!RequestDecoder.isKnown(message)) {
      throw unknown();
    }
  }

  private static MalformedCommandException unknown() {
    return new MalformedCommandException(
        "cannot decode a lease message: it has an unknown field or value", null);
  }
}
