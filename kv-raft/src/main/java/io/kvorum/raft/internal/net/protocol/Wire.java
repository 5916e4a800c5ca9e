// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.GroupMember;
import io.kvorum.fsm.apply.RecentChecksums;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.net.protocol.NodeProto.AcquaintedProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.AnswerProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.AnswersProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ChecksumsProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.GreetingProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.HeartbeatsProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.LeaseVerdictProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.MembersProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PausedProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadIndexProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadLeaseProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.RequestProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.SubmitAllProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.TurnProto;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;
import org.jspecify.annotations.Nullable;

/** Turns requests and answers into messages of version 2 and back. */
public final class Wire {

  private static final byte VERSION = 2;
  private static final int ID_BYTES = 2 * Long.BYTES;
  private static final int PAYLOAD = RequestProto.PAYLOAD_FIELD_NUMBER; // of an answer too

  // In the order of their codes.
  private static final List<PeerRequest.Turn.Step> TURN_STEPS =
      List.of(PeerRequest.Turn.Step.values());
  private static final List<PeerRequest.ReadLease.Step> LEASE_STEPS =
      List.of(PeerRequest.ReadLease.Step.values());
  private static final List<PeerAnswer.ReadLease.Verdict> VERDICTS =
      List.of(PeerAnswer.ReadLease.Verdict.values());

  private Wire() {}

  /** Whether a message is of this version. */
  public static boolean isCurrent(ByteString message) {
    return !message.isEmpty() && message.byteAt(0) == VERSION;
  }

  // ---- requests ------------------------------------------------------------------------------

  /** The bytes of a request; a command or a blob is not copied. */
  public static ByteString encode(Addressed addressed) {
    RequestProto.Builder proto =
        RequestProto.newBuilder()
            .setHistory(id(addressed.history()))
            .setGroup(id(addressed.group()))
            .setRecipient(addressed.recipient());
    PeerRequest request = addressed.request();
    ByteString payload = ByteString.EMPTY;
    switch (request) {
      case PeerRequest.Submit submit -> {
        proto
            .setSubmit(submit.mayForward())
            .setTimeoutMillis(submit.timeoutMillis())
            .setFirstSendBy(submit.firstSendBy())
            .setMember(submit.waiter());
        payload = submit.command();
      }
      case PeerRequest.SubmitAll all ->
          proto
              .setTimeoutMillis(all.timeoutMillis())
              .setFirstSendBy(all.firstSendBy())
              .setMember(all.waiter())
              .setSubmitAll(
                  SubmitAllProto.newBuilder()
                      .addAllCommands(all.commands())
                      .setMayForward(all.mayForward()));
      case PeerRequest.TermProbe probe -> proto.setTermProbe(true).setMember(probe.asker());
      case PeerRequest.ReadIndex read -> {
        ReadIndexProto.Builder index = ReadIndexProto.newBuilder().setByLease(read.byLease());
        read.term().ifPresent(index::setTerm);
        proto.setReadIndex(index).setMember(read.asker()).setTimeoutMillis(read.timeoutMillis());
      }
      case PeerRequest.Call call -> proto.setCall(call.call());
      case PeerRequest.StoreBlob store -> {
        proto.setStoreBlob(Protos.bytes(store.blob().encode()));
        payload = store.content();
      }
      case PeerRequest.Heartbeats heartbeats ->
          proto.setHeartbeats(HeartbeatsProto.newBuilder().addAllMessages(heartbeats.beats()));
      case PeerRequest.Turn turn ->
          proto.setTurn(
              TurnProto.newBuilder()
                  .setStep(TURN_STEPS.indexOf(turn.step()))
                  .setNumber(turn.number())
                  .setKey(turn.keys().get(0))
                  .addAllMoreKeys(turn.keys().subList(1, turn.keys().size()))
                  .setProcess(turn.process())
                  .setAgeNanos(turn.ageNanos()));
      case PeerRequest.ReadLease lease -> {
        ReadLeaseProto.Builder step =
            ReadLeaseProto.newBuilder()
                .setStep(LEASE_STEPS.indexOf(lease.step()))
                .setStart(lease.start())
                .setNumber(lease.number());
        lease.term().ifPresent(step::setTerm);
        proto.setReadLease(step).setMember(lease.holder());
      }
      case PeerRequest.Transfer transfer ->
          proto
              .setTransfer(true)
              .setMember(transfer.to())
              .setTimeoutMillis(transfer.timeoutMillis());
      case PeerRequest.HandshakeRequest greeting ->
          proto
              .setMember(greeting.asker())
              .setAddress(greeting.address())
              .setGreeting(
                  GreetingProto.newBuilder()
                      .setIncarnation(greeting.start())
                      .setRemembers(greeting.isAdmitted())
                      .addAllMembers(greeting.members())
                      .addAllEarlier(greeting.earlier()));
      case PeerRequest.Clock _ -> proto.setClock(true);
      case PeerRequest.PrepareHandOver prepare ->
          proto.setPrepareHandOver(true).setMember(prepare.successor());
      case PeerRequest.AskMembers ask -> proto.setMembers(true).setTimeoutMillis(ask.waitMillis());
      case PeerRequest.AskNodeStatus _ -> proto.setCondition(true);
      case PeerRequest.AddMember add ->
          proto
              .setAddMember(true)
              .setCaller(add.caller())
              .setAsLearner(add.asLearner())
              .setMember(add.id())
              .setAddress(add.address())
              .setTimeoutMillis(add.timeoutMillis());
      case PeerRequest.RemoveMember remove ->
          proto
              .setRemoveMember(true)
              .setCaller(remove.caller())
              .setMember(remove.id())
              .setTimeoutMillis(remove.timeoutMillis());
      case PeerRequest.Checksums checksums -> proto.setChecksums(checksums.upTo());
      case PeerRequest.CloseTimestamp _ -> proto.setCloseTimestamp(true);
      case PeerRequest.Pause pause -> proto.setPause(true).setTimeoutMillis(pause.silenceMillis());
      case PeerRequest.Resume resume ->
          proto.setResume(Protos.pair(resume.number(), resume.after()));
      case PeerRequest.FetchBlob fetch -> proto.setFetchBlob(Protos.bytes(fetch.blob().encode()));
      case PeerRequest.HoldsBlobs holds ->
          proto.setHoldsBlobs(Protos.pair(holds.index(), holds.upload()));
    }
    return frame(proto.build(), payload);
  }

  /**
   * Decodes a request.
   *
   * @throws IOException if the bytes are no request, or a request of an unknown kind
   */
  public static Addressed decodeRequest(ByteString message) throws IOException {
    RequestProto proto = parse(RequestProto.parser(), message);
    return new Addressed(
        id(proto.getHistory()), id(proto.getGroup()), name(proto.getRecipient()), request(proto));
  }

  private static PeerRequest request(RequestProto proto) throws IOException {
    String member = name(proto.getMember());
    long millis = proto.getTimeoutMillis();
    return switch (proto.getKindCase()) {
      case SUBMIT ->
          new PeerRequest.Submit(
              proto.getPayload(), millis, proto.getSubmit(), member, proto.getFirstSendBy());
      case SUBMIT_ALL -> submitAll(proto.getSubmitAll(), millis, member, proto.getFirstSendBy());
      case TERM_PROBE -> new PeerRequest.TermProbe(member);
      case READ_INDEX -> {
        ReadIndexProto read = proto.getReadIndex();
        OptionalLong term = read.hasTerm() ? OptionalLong.of(read.getTerm()) : OptionalLong.empty();
        yield new PeerRequest.ReadIndex(member, millis, read.getByLease(), term);
      }
      case READ_LEASE -> {
        ReadLeaseProto lease = proto.getReadLease();
        yield new PeerRequest.ReadLease(
            ofCode(lease.getStep(), LEASE_STEPS),
            member,
            name(lease.getStart()),
            lease.getNumber(),
            lease.hasTerm() ? OptionalLong.of(lease.getTerm()) : OptionalLong.empty());
      }
      case TRANSFER -> new PeerRequest.Transfer(member, millis);
      case GREETING -> {
        GreetingProto greeting = proto.getGreeting();
        SortedSet<String> members = new TreeSet<>();
        for (String each : greeting.getMembersList()) {
          members.add(name(each));
        }
        yield new PeerRequest.HandshakeRequest(
            member,
            name(greeting.getIncarnation()),
            greeting.getRemembers(),
            members,
            name(proto.getAddress()),
            List.copyOf(greeting.getEarlierList()));
      }
      case CLOCK -> new PeerRequest.Clock();
      case MEMBERS -> new PeerRequest.AskMembers(millis);
      case PREPARE_HAND_OVER -> new PeerRequest.PrepareHandOver(member);
      case CONDITION -> new PeerRequest.AskNodeStatus();
      case ADD_MEMBER ->
          new PeerRequest.AddMember(
              member, name(proto.getAddress()), millis, proto.getAsLearner(), proto.getCaller());
      case REMOVE_MEMBER -> new PeerRequest.RemoveMember(member, millis, proto.getCaller());
      case CHECKSUMS -> new PeerRequest.Checksums(proto.getChecksums());
      case CLOSE_TIMESTAMP -> new PeerRequest.CloseTimestamp();
      case PAUSE -> new PeerRequest.Pause(millis);
      case RESUME ->
          new PeerRequest.Resume(proto.getResume().getFirst(), proto.getResume().getSecond());
      case TURN -> turn(proto.getTurn());
      case STORE_BLOB -> new PeerRequest.StoreBlob(blob(proto.getStoreBlob()), proto.getPayload());
      case FETCH_BLOB -> new PeerRequest.FetchBlob(blob(proto.getFetchBlob()));
      case HOLDS_BLOBS ->
          new PeerRequest.HoldsBlobs(
              proto.getHoldsBlobs().getFirst(), proto.getHoldsBlobs().getSecond());
      case HEARTBEATS -> new PeerRequest.Heartbeats(proto.getHeartbeats().getMessagesList());
      case CALL -> new PeerRequest.Call(proto.getCall());
      case KIND_NOT_SET ->
          throw new IOException("received a request of a kind that this release does not know");
    };
  }

  private static PeerRequest submitAll(SubmitAllProto all, long millis, String waiter, long sender)
      throws IOException {
    if (all.getCommandsCount() > PeerRequest.SubmitAll.MOST) {
      throw new IOException(
          "malformed request: unexpected number of commands (" + all.getCommandsCount() + ")");
    }
    return new PeerRequest.SubmitAll(
        all.getCommandsList(), millis, all.getMayForward(), waiter, sender);
  }

  private static ChecksumsProto.Builder checksums(PeerAnswer.Checksums answer) {
    UUID history = answer.history();
    ChecksumsProto.Builder proto = ChecksumsProto.newBuilder();
    if (answer.ownUpTo() != RecentChecksums.ALL) {
      proto.setOwnUpTo(answer.ownUpTo());
    }
    return proto
        .setHistory(
            Protos.pair(history.getMostSignificantBits(), history.getLeastSignificantBits()))
        .addAllMarks(
            answer.marks().stream()
                .map(mark -> Protos.pair(mark.index(), mark.checksum()))
                .toList());
  }

  private static PeerAnswer checksums(ChecksumsProto proto) {
    return new PeerAnswer.Checksums(
        new UUID(proto.getHistory().getFirst(), proto.getHistory().getSecond()),
        proto.getMarksList().stream()
            .map(mark -> new RecentChecksums.Mark(mark.getFirst(), mark.getSecond()))
            .toList(),
        proto.hasOwnUpTo() ? proto.getOwnUpTo() : RecentChecksums.ALL);
  }

  /* Names and addresses end up in lines of files and of the log. */
  private static String name(String text) throws IOException {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) == ' ' || Character.isISOControl(text.charAt(i))) {
        throw new IOException(
            "malformed message: it contains a name with a space or a control character");
      }
    }
    return text;
  }

  private static PeerRequest turn(TurnProto turn) throws IOException {
    return new PeerRequest.Turn(
        ofCode(turn.getStep(), TURN_STEPS),
        turn.getNumber(),
        Stream.concat(Stream.of(turn.getKey()), turn.getMoreKeysList().stream()).toList(),
        turn.getProcess(),
        turn.getAgeNanos());
  }

  private static <T> T ofCode(int code, List<T> all) throws IOException {
    if (code < 0 || code >= all.size()) {
      throw new IOException("malformed message: unknown code " + code);
    }
    return all.get(code);
  }

  private static Blob blob(ByteString encoded) throws IOException {
    try {
      return Blob.decode(encoded.toByteArray());
    } catch (MalformedCommandException e) {
      throw new IOException(e);
    }
  }

  // ---- answers -------------------------------------------------------------------------------

  /** The bytes of an answer; a reply or a blob is not copied. */
  public static ByteString encode(PeerAnswer answer) {
    AnswerProto.Builder proto = AnswerProto.newBuilder();
    ByteString payload = ByteString.EMPTY;
    switch (answer) {
      case PeerAnswer.Applied applied -> {
        proto.setApplied(true);
        payload = applied.reply();
      }
      case PeerAnswer.Answers answers -> proto.setAnswers(answers(answers));
      case PeerAnswer.Term term -> proto.setTerm(Protos.pair(term.term(), term.promiseMillis()));
      case PeerAnswer.Index index -> proto.setIndex(index.index()).setIndexTerm(index.term());
      case PeerAnswer.Result result -> proto.setResult(result.result());
      case PeerAnswer.BlobIs blob -> {
        proto.setBlob(true);
        payload = blob.content();
      }
      case PeerAnswer.Heartbeats heartbeats ->
          proto.setHeartbeats(HeartbeatsProto.newBuilder().addAllMessages(heartbeats.replies()));
      case PeerAnswer.ReadLease lease ->
          proto.setReadLease(
              LeaseVerdictProto.newBuilder()
                  .setVerdict(VERDICTS.indexOf(lease.verdict()))
                  .setTerm(lease.term())
                  .setFloor(lease.floor())
                  .setLapses(lease.lapses()));
      case PeerAnswer.Done _ -> proto.setDone(true);
      case PeerAnswer.HandshakeResponse known ->
          proto.setAcquainted(
              AcquaintedProto.newBuilder()
                  .setTerm(known.term())
                  .setRemembers(known.isAdmitted())
                  .setOutdatesAsker(known.outdatesAsker())
                  .setBeganWithAsker(known.beganWithAsker())
                  .setAfterRemoval(known.isAfterRemoval())
                  .setEpochMillis(known.epochMillis()));
      case PeerAnswer.Clock clock ->
          proto.setClock(Protos.pair(clock.epochMillis(), clock.level()));
      case PeerAnswer.Members members -> proto.setMembers(members(members));
      case PeerAnswer.NodeStatus nodeStatus ->
          proto.setCondition(
              ResultProto.newBuilder()
                  .setStatus(nodeStatus.status())
                  .putAllFacts(nodeStatus.facts()));
      case PeerAnswer.Checksums checksums -> proto.setChecksums(checksums(checksums));
      case PeerAnswer.Closed closed ->
          proto.setClosed(Protos.pair(closed.lastCommitTs(), closed.closedTs()));
      case PeerAnswer.Paused paused -> {
        PausedProto.Builder pause =
            PausedProto.newBuilder()
                .setNumber(paused.number())
                .setLastCommitTs(paused.lastCommitTs());
        paused.prepared().forEach(id -> pause.addPrepared(Protos.pair(id.high(), id.low())));
        proto.setPaused(pause);
      }
      case PeerAnswer.BlobStored stored -> proto.setBlobStored(stored.busy());
      case PeerAnswer.OtherHistory _ -> proto.setOtherHistory(true);
      case PeerAnswer.OtherNode other -> proto.setOtherNode(other.id());
      case PeerAnswer.Refused refused -> proto.setRefused(refused.status());
    }
    return frame(proto.build(), payload);
  }

  private static AnswersProto.Builder answers(PeerAnswer.Answers answers) {
    AnswersProto.Builder proto = AnswersProto.newBuilder();
    for (PeerAnswer answer : answers.each()) {
      AnswersProto.One.Builder one = AnswersProto.One.newBuilder();
      proto.addAnswers(
          answer instanceof PeerAnswer.Applied applied
              ? one.setApplied(applied.reply())
              : one.setRefused(((PeerAnswer.Refused) answer).status()));
    }
    return proto;
  }

  private static MembersProto.Builder members(PeerAnswer.Members response) {
    MembersProto.Builder proto =
        MembersProto.newBuilder()
            .setGroup(id(response.group()))
            .setSelf(response.self())
            .setLevel(response.level())
            .setIncarnation(response.start());
    for (GroupMember member : response.members().values()) {
      MembersProto.Member.Builder one =
          MembersProto.Member.newBuilder()
              .setId(member.id())
              .setAddress(member.address())
              .setVotes(member.role() == GroupMember.Role.VOTER)
              .setLeads(member.leads())
              .setReachable(member.reachable());
      member.entriesBehind().ifPresent(one::setEntriesBehind);
      member.trouble().ifPresent(why -> one.setTrouble(why.replaceAll("\\p{Cntrl}", " ")));
      proto.addMembers(one);
    }
    return proto;
  }

  /**
   * Decodes an answer.
   *
   * @throws IOException if the bytes are no answer, or an answer of an unknown kind
   */
  public static PeerAnswer decodeAnswer(ByteString message) throws IOException {
    AnswerProto proto = parse(AnswerProto.parser(), message);
    return switch (proto.getKindCase()) {
      case REFUSED -> new PeerAnswer.Refused(proto.getRefused());
      case APPLIED -> new PeerAnswer.Applied(proto.getPayload());
      case ANSWERS -> answers(proto.getAnswers());
      case TERM -> new PeerAnswer.Term(proto.getTerm().getFirst(), proto.getTerm().getSecond());
      case INDEX -> new PeerAnswer.Index(proto.getIndex(), proto.getIndexTerm());
      case READ_LEASE -> {
        LeaseVerdictProto lease = proto.getReadLease();
        yield new PeerAnswer.ReadLease(
            ofCode(lease.getVerdict(), VERDICTS),
            lease.getTerm(),
            lease.getFloor(),
            lease.getLapses());
      }
      case DONE -> new PeerAnswer.Done();
      case ACQUAINTED -> {
        AcquaintedProto known = proto.getAcquainted();
        yield new PeerAnswer.HandshakeResponse(
            known.getTerm(),
            known.getRemembers(),
            known.getOutdatesAsker(),
            known.getBeganWithAsker(),
            known.getAfterRemoval(),
            known.getEpochMillis());
      }
      case CLOCK ->
          new PeerAnswer.Clock(proto.getClock().getFirst(), (int) proto.getClock().getSecond());
      case MEMBERS -> members(proto.getMembers());
      case CONDITION ->
          new PeerAnswer.NodeStatus(
              proto.getCondition().getStatus(), proto.getCondition().getFactsMap());
      case CHECKSUMS -> checksums(proto.getChecksums());
      case CLOSED ->
          new PeerAnswer.Closed(proto.getClosed().getFirst(), proto.getClosed().getSecond());
      case PAUSED ->
          new PeerAnswer.Paused(
              proto.getPaused().getNumber(),
              proto.getPaused().getLastCommitTs(),
              proto.getPaused().getPreparedList().stream()
                  .map(id -> new TransactionId(id.getFirst(), id.getSecond()))
                  .toList());
      case HEARTBEATS -> new PeerAnswer.Heartbeats(proto.getHeartbeats().getMessagesList());
      case BLOB_STORED -> new PeerAnswer.BlobStored(proto.getBlobStored());
      case BLOB -> new PeerAnswer.BlobIs(proto.getPayload());
      case RESULT -> new PeerAnswer.Result(proto.getResult());
      case OTHER_HISTORY -> new PeerAnswer.OtherHistory();
      case OTHER_NODE -> new PeerAnswer.OtherNode(name(proto.getOtherNode()));
      case KIND_NOT_SET ->
          throw new IOException("received an answer of a kind that this release does not know");
    };
  }

  /* A kind that is unknown here becomes a refusal that leaves the outcome open. */
  private static PeerAnswer answers(AnswersProto proto) {
    List<PeerAnswer> each = new ArrayList<>(proto.getAnswersCount());
    for (AnswersProto.One one : proto.getAnswersList()) {
      each.add(
          one.hasApplied()
              ? new PeerAnswer.Applied(one.getApplied())
              : new PeerAnswer.Refused(one.getRefused()));
    }
    return new PeerAnswer.Answers(each);
  }

  private static PeerAnswer members(MembersProto proto) throws IOException {
    SortedMap<String, GroupMember> members = new TreeMap<>();
    for (MembersProto.Member one : proto.getMembersList()) {
      members.put(
          name(one.getId()),
          new GroupMember(
              one.getId(),
              name(one.getAddress()),
              one.getVotes() ? GroupMember.Role.VOTER : GroupMember.Role.LEARNER,
              one.getLeads(),
              one.getReachable(),
              one.hasEntriesBehind()
                  ? OptionalLong.of(one.getEntriesBehind())
                  : OptionalLong.empty(),
              one.hasTrouble()
                  ? Optional.of(one.getTrouble().replaceAll("\\p{Cntrl}", " "))
                  : Optional.empty()));
    }
    UUID group = id(proto.getGroup());
    if (group == null) {
      throw new IOException("malformed member list: the group id is missing");
    }
    return new PeerAnswer.Members(
        group, name(proto.getSelf()), proto.getLevel(), members, name(proto.getIncarnation()));
  }

  // ---- frames --------------------------------------------------------------------------------

  /* The fields of a protobuf message may come in any order, so the payload is just appended. */
  private static ByteString frame(MessageLite fields, ByteString payload) {
    int size = 1 + fields.getSerializedSize();
    if (!payload.isEmpty()) {
      size += CodedOutputStream.computeBytesSize(PAYLOAD, payload) - payload.size();
    }
    byte[] head = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(head);
    try {
      out.write(VERSION);
      fields.writeTo(out);
      if (!payload.isEmpty()) {
        out.writeTag(PAYLOAD, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(payload.size());
      }
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: cannot write to a byte array", e);
    }
    return Protos.bytes(head).concat(payload);
  }

  private static <T> T parse(Parser<T> parser, ByteString message) throws IOException {
    if (!isCurrent(message)) {
      throw new IOException("unsupported message version: expected " + VERSION);
    }
    CodedInputStream in = message.substring(1).newCodedInput();
    in.enableAliasing(true);
    return parser.parseFrom(in);
  }

  private static ByteString id(@Nullable UUID id) {
    return id == null
        ? ByteString.EMPTY
        : Protos.bytes(
            ByteBuffer.allocate(ID_BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array());
  }

  private static @Nullable UUID id(ByteString bytes) throws IOException {
    if (bytes.isEmpty()) {
      return null;
    } else if (bytes.size() != ID_BYTES) {
      throw new IOException(
          "malformed message: an id of " + bytes.size() + " bytes has the wrong length");
    }
    ByteBuffer id = bytes.asReadOnlyByteBuffer();
    return new UUID(id.getLong(), id.getLong());
  }
}
