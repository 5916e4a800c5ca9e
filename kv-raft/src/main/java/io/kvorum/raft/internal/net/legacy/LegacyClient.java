// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.MoveProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.RangeProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto.Scope;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.protocol.Refusal;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Makes one request of the current protocol to a node that speaks version 1. */
public final class LegacyClient {

  /** In the place of an expiry, in a scan of the first group of release 0.2. */
  public static final long UNKNOWN_EXPIRY = -1;

  /** How release 0.2 ends its refusal of a large value, which has no code of its own. */
  private static final String LARGE = "read it with openStream";

  private static final int MIN_MILLIS = 1;

  private final @Nullable UUID group;
  private final Function<ByteString, CompletableFuture<ByteString>> send;

  private LegacyClient(
      @Nullable UUID group, Function<ByteString, CompletableFuture<ByteString>> send) {
    this.group = group;
    this.send = send;
  }

  /**
   * Asks the node. A request that version 1 lacks is refused as invalid, as the node would.
   *
   * @param send exchanges a message for its answer
   */
  public static CompletableFuture<PeerAnswer> ask(
      Addressed addressed, Function<ByteString, CompletableFuture<ByteString>> send) {
    LegacyClient client = new LegacyClient(addressed.group(), send);
    PeerRequest request = addressed.request();
    if (addressed.history()
        != null) { // histories came with 0.3, so this node is of another cluster
      return tooOld();
    } else if (request instanceof PeerRequest.Call call) {
      return client.call(call.call());
    }
    return client
        .askReplica(request)
        .thenCompose(
            answer ->
                answer instanceof PeerAnswer.Refused refused && refused.refusal() == Refusal.INVALID
                    ? client.askFirstRelease(request, refused)
                    : CompletableFuture.completedFuture(answer));
  }

  private CompletableFuture<PeerAnswer> askReplica(PeerRequest request) {
    return PeerGrammar.knows(request)
        ? exchange(PeerGrammar.encode(request), PeerGrammar::decodeAnswer)
        : tooOld();
  }

  /*
   * Release 0.1 reads no term in a question for an index. It knows no greeting, but tells its term.
   * It changes no members.
   */
  private CompletableFuture<PeerAnswer> askFirstRelease(
      PeerRequest request, PeerAnswer.Refused refused) {
    if (request instanceof PeerRequest.ReadIndex read && read.term().isPresent()) {
      return askReplica(
          new PeerRequest.ReadIndex(read.asker(), read.timeoutMillis(), read.byLease()));
    } else if (request instanceof PeerRequest.HandshakeRequest greeting) {
      return askReplica(new PeerRequest.TermProbe(greeting.asker()))
          .thenApply(
              answer ->
                  answer instanceof PeerAnswer.Term response
                      ? new PeerAnswer.HandshakeResponse(
                          response.term(),
                          true,
                          false,
                          false,
                          false,
                          PeerAnswer.HandshakeResponse.NO_CLOCK)
                      : answer);
    } else if ((request instanceof PeerRequest.AddMember
            || request instanceof PeerRequest.RemoveMember)
        && refused.why().contains("unknown kind")) {
      return CompletableFuture.completedFuture(
          new PeerAnswer.Refused(
              Refusal.INVALID,
              "the leader runs version 0.1, which does not support membership changes:"
                  + " upgrade it first"));
    }
    return CompletableFuture.completedFuture(refused);
  }

  private static CompletableFuture<PeerAnswer> tooOld() {
    return CompletableFuture.completedFuture(
        new PeerAnswer.Refused(
            Refusal.INVALID,
            "the node runs a release before 0.3, which cannot do this; upgrade it"));
  }

  private interface Decoder {
    PeerAnswer decode(ByteString answer) throws IOException;
  }

  private CompletableFuture<PeerAnswer> exchange(ByteString request, Decoder decoder) {
    return send.apply(PeerGrammar.inGroup(group, request))
        .thenApply(
            answer -> {
              try {
                return decoder.decode(answer);
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            });
  }

  private CompletableFuture<PeerAnswer> call(CallProto call) {
    return switch (call.getKindCase()) {
      case TIMESTAMP -> find(call.getTimestamp());
      case GET -> group == null ? getOfFirst(call.getGet()) : at(call.getGet(), this::get);
      case SCAN -> group == null ? scanOfFirst(call.getScan()) : at(call.getScan(), this::scan);
      case NEXT -> next(call.getNext(), ResultProto.newBuilder());
      case CLOSE -> ask(begin(Calls.DONE).number(call.getClose()), (in, out) -> {});
      case KEEP, DIAGNOSIS, FINDINGS, SIZES -> tooOld();
      case RECORD -> record(call.getRecord());
      case RECORDS -> records(call.getRecords());
      case TIME ->
          ask(
              begin(Calls.TIME).number(call.getTime().getValue()),
              (in, out) -> out.setTimestamp(in.number()).setOldest(in.number()));
      case REPORT -> ask(begin(Calls.STATUS), LegacyClient::facts);
      case CHECKPOINT ->
          ask(
              begin(Calls.COPY),
              (in, out) -> out.setHandle(in.number()).setContent(Protos.bytes(in.present())));
      case FILE ->
          ask(
              begin(Calls.PART)
                  .number(call.getFile().getHandle())
                  .number(call.getFile().getOffset())
                  .bytes(call.getFile().getPath().getBytes(UTF_8)),
              (in, out) -> out.setContent(Protos.bytes(in.rest())));
      case RELOCATE -> ask(begin(Calls.RELOCATE), LegacyClient::relocation);
      case RANGES -> ask(begin(Calls.RANGES), LegacyClient::ranges);
      case MOVE ->
          ask(
              Parts.range(
                      begin(Calls.MOVE).number(call.getMove().getTimeoutMillis()),
                      call.getMove().getKeys())
                  .bytes(call.getMove().getGroup().getBytes(UTF_8)),
              (in, out) -> {});
      case SPLIT -> ask(begin(Calls.SPLIT).bytes(call.getSplit().toByteArray()), (in, out) -> {});
      case BALANCE -> ask(begin(Calls.BALANCE).number(call.getBalance()), (in, out) -> {});
      case AUDIT, TASK, TASK_RESULT, ARCHIVE, MOMENT, GROUP_STEP -> tooOld();
      case WRITE ->
          ask(
              begin(Calls.WRITE).bytes(call.getWrite().toByteArray()),
              (in, out) ->
                  out.setTimestamp(in.number()).setPosition(Protos.pair(in.number(), in.number())));
      case EVENTS, CLUSTER_STATUS, DRAIN, PLACEMENT, RAISE_LEVEL, KIND_NOT_SET -> tooOld();
    };
  }

  private static Parts.Writer begin(int kind) {
    return new Parts.Writer().kind(kind);
  }

  private interface Fields {
    void read(Parts.Reader in, ResultProto.Builder out) throws IOException;
  }

  private CompletableFuture<PeerAnswer> ask(Parts.Writer call, Fields fields) {
    ByteString body = call.message();
    int kind = body.byteAt(0);
    if (group == null && kind >= Calls.FIND && kind <= Calls.TIME) {
      return tooOld(); // only its additional groups answer these
    }
    return exchange(
        PeerGrammar.call(body),
        answer -> {
          Optional<ByteString> result = PeerGrammar.resultOf(answer);
          if (result.isEmpty()) {
            PeerAnswer refused = PeerGrammar.decodeAnswer(answer);
            return kind == Calls.WRITE ? refused : refusal(refused);
          }
          Parts.Reader in = new Parts.Reader(result.get());
          Optional<StatusProto> problem =
              Calls.tellsProblem(kind) ? Calls.problem(in) : Optional.empty();
          if (problem.isPresent()) {
            return new PeerAnswer.Refused(problem.get());
          }
          ResultProto.Builder out = ResultProto.newBuilder();
          fields.read(in, out);
          return new PeerAnswer.Result(out.build());
        });
  }

  /* Version 1 says "outcome unknown" for each error without a code of its own, also of a read. */
  private static PeerAnswer refusal(PeerAnswer answer) {
    if (answer instanceof PeerAnswer.Refused refused
        && refused.refusal() == Refusal.OUTCOME_UNKNOWN) {
      return PeerAnswer.Refused.of(
          refused.why().endsWith(LARGE)
              ? new InvalidArgumentException(
                  "the node runs version 0.2.0, which cannot send large values; upgrade it")
              : new KvException(refused.why()));
    }
    return answer;
  }

  private static CompletableFuture<PeerAnswer> then(
      CompletableFuture<PeerAnswer> first,
      Function<ResultProto, CompletableFuture<PeerAnswer>> second) {
    return first.thenCompose(
        answer ->
            answer instanceof PeerAnswer.Result result ? second.apply(result.result()) : first);
  }

  // ---- an additional group ----------------------------------------------------------------------

  private CompletableFuture<PeerAnswer> find(ReadProto read) {
    if (read.getScope() == Scope.ALL_SHARDS) {
      return tooOld();
    }
    boolean isOfKeys = read.getScope() == Scope.SHARD && read.hasKeys();
    Parts.Writer call =
        begin(Calls.FIND)
            .number(Math.max(MIN_MILLIS, read.getTimeoutMillis()))
            .kind(read.getConsistencyValue())
            .number(read.getValue())
            .flag(!isOfKeys);
    return ask(Parts.range(call, read.getKeys()), (in, out) -> out.setTimestamp(in.number()));
  }

  /* Version 1 finds the timestamp in a call of its own. */
  private CompletableFuture<PeerAnswer> at(
      ReadProto read, BiFunction<ReadProto, Long, CompletableFuture<PeerAnswer>> reading) {
    if (Protos.isApplied(read)) {
      return reading.apply(read, read.getValue());
    }
    RangeProto keys =
        read.hasKeys() ? read.getKeys() : Protos.range(KeyRange.only(read.getKey().toByteArray()));
    return then(
        find(read.toBuilder().setKeys(keys).build()),
        found -> reading.apply(read, found.getTimestamp()));
  }

  private CompletableFuture<PeerAnswer> get(ReadProto read, long ts) {
    return ask(
        begin(Calls.GET_AT).number(ts).bytes(read.getKey().toByteArray()),
        (in, out) -> {
          out.setTimestamp(ts);
          if (!in.isAtEnd()) {
            out.addEntries(version(read.getKey(), in));
          }
        });
  }

  private CompletableFuture<PeerAnswer> scan(ReadProto read, long ts) {
    return ask(
        Parts.range(
            begin(Calls.SCAN_AT).number(ts).flag(read.getReverse()).number(read.getLimit()),
            read.getKeys()),
        (in, out) -> {
          out.setTimestamp(ts).setMore(!in.isAtEnd());
          while (!in.isAtEnd()) {
            out.addEntries(version(Protos.bytes(in.present()), in));
          }
        });
  }

  private static EntryProto.Builder version(ByteString key, Parts.Reader in) throws IOException {
    EntryProto.Builder entry =
        entry(key, in.present()).setCommitTs(in.number()).setExpireAt(in.number());
    return sized(entry, in.number()).setLargeId(in.number());
  }

  private static EntryProto.Builder entry(ByteString key, byte[] value) {
    return EntryProto.newBuilder().setKey(key).setValue(Protos.bytes(value));
  }

  private static EntryProto.Builder sized(EntryProto.Builder entry, long large) {
    return large == Calls.NOT_LARGE
        ? entry
        : entry.setKind(EntryProto.Kind.LARGE_VALUE).setLargeLength(large);
  }

  private CompletableFuture<PeerAnswer> record(ReadProto read) {
    return ask(
        begin(Calls.RECORD).number(read.getValue()).bytes(read.getKey().toByteArray()),
        (in, out) ->
            Optional.ofNullable(in.bytes())
                .ifPresent(value -> out.addEntries(entry(read.getKey(), value))));
  }

  private CompletableFuture<PeerAnswer> records(ReadProto read) {
    return ask(
        Parts.range(
            begin(Calls.RECORDS).number(read.getValue()).number(read.getLimit()), read.getKeys()),
        (in, out) -> {
          out.setMore(!in.isAtEnd());
          while (!in.isAtEnd()) {
            out.addEntries(entry(Protos.bytes(in.present()), in.present()));
          }
        });
  }

  // ---- the first group, which reads linearizably and tells no timestamp ----------------------

  private CompletableFuture<PeerAnswer> getOfFirst(ReadProto read) {
    return read.getConsistency() != ReadProto.Consistency.LINEARIZABLE
        ? tooOld()
        : ask(
            begin(Calls.GET).bytes(read.getKey().toByteArray()),
            (in, out) ->
                Optional.ofNullable(in.bytes())
                    .ifPresent(value -> out.addEntries(entry(read.getKey(), value))));
  }

  private CompletableFuture<PeerAnswer> scanOfFirst(ReadProto read) {
    return read.getConsistency() != ReadProto.Consistency.LINEARIZABLE || !read.getPin()
        ? tooOld()
        : then(
            ask(
                Parts.range(begin(Calls.ENTRIES).flag(read.getReverse()), read.getKeys()),
                (in, out) -> out.setHandle(in.number())),
            opened -> next(opened.getHandle(), opened.toBuilder()));
  }

  private CompletableFuture<PeerAnswer> next(long handle, ResultProto.Builder begun) {
    return ask(
        begin(Calls.NEXT).number(handle),
        (in, out) -> {
          out.mergeFrom(begun.build()).setMore(!in.isAtEnd());
          while (!in.isAtEnd()) {
            out.addEntries(
                sized(entry(Protos.bytes(in.present()), in.present()), in.number())
                    .setExpireAt(UNKNOWN_EXPIRY));
          }
        });
  }

  // ---- the replica and the node --------------------------------------------------------------

  private static void facts(Parts.Reader in, ResultProto.Builder out) throws IOException {
    for (String line : new String(in.rest(), UTF_8).lines().toList()) {
      String[] fact = line.split(" ", 2);
      out.putFacts(fact[0], fact.length < 2 ? "" : fact[1]);
    }
  }

  private static void relocation(Parts.Reader in, ResultProto.Builder out) throws IOException {
    out.setMoved(Protos.pair(in.number(), in.number())).setMore(!in.flag());
    Optional.ofNullable(in.bytes()).ifPresent(why -> out.setText(new String(why, UTF_8)));
  }

  private static void ranges(Parts.Reader in, ResultProto.Builder out) throws IOException {
    out.setText(Parts.text(in));
    while (!in.isAtEnd()) {
      MoveProto.Builder range =
          MoveProto.newBuilder().setKeys(Parts.range(in)).setGroup(Parts.text(in));
      Optional.ofNullable(in.bytes()).ifPresent(name -> range.setLeader(new String(name, UTF_8)));
      out.addRanges(range);
    }
  }
}
