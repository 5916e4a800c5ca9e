// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.FileProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.MoveProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto.Scope;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.protocol.Refusal;
import io.kvorum.raft.internal.runtime.Backoff;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Answers a request of version 1 by the handlers of the current protocol. */
public final class LegacyServer {

  /** The calls of the kv command name no timeout. */
  private static final long READ_MILLIS = 10_000;

  private static final Backoff BACKOFF = Backoff.ofMillis(20, 200);

  private LegacyServer() {}

  /**
   * A call as the current protocol makes it.
   *
   * @param asked the timestamp that it names
   * @param result writes its result; may throw a KvException
   */
  private record Adapted(
      CallProto.Builder call, long asked, Function<ResultProto, ByteString> result) {}

  /**
   * Answers a request.
   *
   * @param handlers their futures never fail
   * @throws IOException if the message is no request
   */
  public static CompletableFuture<ByteString> answer(
      ByteString message,
      Function<Addressed, CompletableFuture<PeerAnswer>> handlers,
      Scheduler scheduler)
      throws IOException {
    UUID group = PeerGrammar.groupOf(message).orElse(null);
    ByteString request = group == null ? message : PeerGrammar.withoutGroup(message);
    Optional<ByteString> body = PeerGrammar.callOf(request);
    if (body.isEmpty()) {
      return handlers
          .apply(new Addressed(null, group, PeerGrammar.decodeRequest(request)))
          .thenApply(PeerGrammar::encode);
    }
    Parts.Reader in = new Parts.Reader(body.get());
    int kind = in.kind();
    Adapted adapted = Calls.tellsProblem(kind) ? ofNode(kind, in) : ofCommand(kind, in);
    Addressed call = new Addressed(null, group, new PeerRequest.Call(adapted.call().build()));
    CompletableFuture<PeerAnswer> answered =
        kind == Calls.GET || kind == Calls.ENTRIES
            ? read(
                () -> handlers.apply(call),
                scheduler.deadline(Duration.ofMillis(READ_MILLIS)),
                0,
                scheduler)
            : handlers.apply(call);
    return answered
        .thenApply(answer -> encode(kind, adapted, answer))
        .exceptionally(error -> PeerGrammar.encode(PeerAnswer.Refused.of(error)));
  }

  /*
   * A replica that joins refuses a read, so that the client asks another replica. The command of
   * release 0.2 asks no other replica, and relies on the replica to wait.
   */
  private static CompletableFuture<PeerAnswer> read(
      Supplier<CompletableFuture<PeerAnswer>> attempt,
      Deadline deadline,
      int retries,
      Scheduler scheduler) {
    return attempt
        .get()
        .thenCompose(
            answer -> {
              long pause = scheduler.backoffNanos(BACKOFF, retries);
              return answer instanceof PeerAnswer.Refused refused
                      && refused.refusal() == Refusal.UNAVAILABLE
                      && deadline.remainingNanos() > pause
                  ? deadline
                      .ticker()
                      .completeOnTimeout(
                          new CompletableFuture<Boolean>(), true, pause, TimeUnit.NANOSECONDS)
                      .thenCompose(paused -> read(attempt, deadline, retries + 1, scheduler))
                  : CompletableFuture.completedFuture(answer);
            });
  }

  /**
   * Refuses a message that is not of the current version, in the version that all releases read.
   */
  public static ByteString refuse(String why) {
    return PeerGrammar.encode(new PeerAnswer.Refused(Refusal.INVALID, why));
  }

  private static ByteString encode(int kind, Adapted adapted, PeerAnswer answer) {
    if (answer instanceof PeerAnswer.Result result) {
      if (result.result().getSpread() && (kind == Calls.GET || kind == Calls.ENTRIES)) {
        return refuse(
            "the store is sharded: its keys are spread over several groups; use the kv"
                + " command of 0.3 or later");
      }
      return PeerGrammar.result(adapted.result().apply(result.result()));
    }
    return Calls.tellsProblem(kind) && answer instanceof PeerAnswer.Refused refused
        ? PeerGrammar.result(Calls.problem(refused.status(), adapted.asked()))
        : PeerGrammar.encode(answer);
  }

  // ---- the calls of the kv command -----------------------------------------------------------

  private static Adapted ofCommand(int kind, Parts.Reader in) throws IOException {
    CallProto.Builder call = CallProto.newBuilder();
    return switch (kind) {
      case Calls.STATUS -> new Adapted(call.setReport(true), 0, LegacyServer::lines);
      case Calls.GET ->
          adapted(
              call.setGet(linearizable().setKey(Protos.bytes(in.present()))),
              (result, out) ->
                  out.bytes(
                      result.getEntriesCount() == 0 ? null : Protos.value(result.getEntries(0))));
      case Calls.WRITE ->
          adapted(
              call.setWrite(Protos.bytes(in.present())),
              (result, out) ->
                  out.number(result.getTimestamp())
                      .number(result.getPosition().getFirst())
                      .number(result.getPosition().getSecond()));
      case Calls.ENTRIES ->
          adapted(
              call.setScan(
                  linearizable().setReverse(in.flag()).setKeys(Parts.range(in)).setPin(true)),
              (result, out) -> out.number(result.getHandle()));
      case Calls.NEXT ->
          adapted(
              call.setNext(in.number()),
              (result, out) ->
                  result
                      .getEntriesList()
                      .forEach(
                          entry -> out.bytes(key(entry)).bytes(value(entry)).number(large(entry))));
      case Calls.COPY ->
          adapted(
              call.setCheckpoint(true),
              (result, out) ->
                  out.number(result.getHandle()).bytes(result.getContent().toByteArray()));
      case Calls.PART ->
          new Adapted(
              call.setFile(
                  FileProto.newBuilder()
                      .setHandle(in.number())
                      .setOffset(in.number())
                      .setPath(Parts.text(in))),
              0,
              ResultProto::getContent);
      case Calls.DONE -> new Adapted(call.setClose(in.number()), 0, result -> ByteString.EMPTY);
      case Calls.RELOCATE ->
          adapted(
              call.setRelocate(true),
              (result, out) ->
                  out.number(result.getMoved().getFirst())
                      .number(result.getMoved().getSecond())
                      .flag(!result.getMore())
                      .bytes(result.hasText() ? result.getText().getBytes(UTF_8) : null));
      default -> throw unknown(kind);
    };
  }

  private static ReadProto.Builder linearizable() {
    return ReadProto.newBuilder().setTimeoutMillis(READ_MILLIS);
  }

  private static Adapted adapted(
      CallProto.Builder call, BiConsumer<ResultProto, Parts.Writer> fields) {
    return adapted(call, 0, new Parts.Writer(), fields);
  }

  private static Adapted adapted(
      CallProto.Builder call,
      long asked,
      Parts.Writer out,
      BiConsumer<ResultProto, Parts.Writer> fields) {
    return new Adapted(
        call,
        asked,
        result -> {
          fields.accept(result, out);
          return out.message();
        });
  }

  private static ByteString lines(ResultProto report) {
    StringBuilder lines = new StringBuilder();
    report
        .getFactsMap()
        .forEach((name, text) -> lines.append(name).append(' ').append(text).append('\n'));
    return ByteString.copyFromUtf8(lines.toString());
  }

  // ---- the calls to an additional group, and to the node ----------------------------------------

  private static Adapted ofNode(int kind, Parts.Reader in) throws IOException {
    CallProto.Builder call = CallProto.newBuilder();
    Parts.Writer head = Calls.noProblem();
    if (kind == Calls.RANGES) {
      return adapted(call.setRanges(true), 0, head, LegacyServer::ranges);
    } else if (kind == Calls.SPLIT) {
      return adapted(call.setSplit(Protos.bytes(in.present())), 0, head, (result, out) -> {});
    }
    long number = in.number();
    ReadProto.Builder read = Protos.applied(number);
    return switch (kind) {
      case Calls.FIND -> {
        read.setTimeoutMillis(number).setConsistencyValue(in.kind()).setValue(in.number());
        if (in.flag()) {
          read.setScope(Scope.FORMER_SHARD);
        } else {
          read.setScope(Scope.SHARD).setKeys(Parts.range(in));
        }
        yield adapted(
            call.setTimestamp(read),
            read.getValue(),
            head,
            (result, out) -> out.number(result.getTimestamp()));
      }
      case Calls.GET_AT ->
          adapted(
              call.setGet(read.setKey(Protos.bytes(in.present()))),
              number,
              head,
              (result, out) -> result.getEntriesList().forEach(entry -> version(entry, out)));
      case Calls.SCAN_AT ->
          adapted(
              call.setScan(read.setReverse(in.flag()).setLimit(limit(in)).setKeys(Parts.range(in))),
              number,
              head,
              (result, out) ->
                  result.getEntriesList().forEach(entry -> version(entry, out.bytes(key(entry)))));
      case Calls.RECORD ->
          adapted(
              call.setRecord(read.setKey(Protos.bytes(in.present()))),
              number,
              head,
              (result, out) ->
                  out.bytes(result.getEntriesCount() == 0 ? null : value(result.getEntries(0))));
      case Calls.RECORDS ->
          adapted(
              call.setRecords(read.setLimit(limit(in)).setKeys(Parts.range(in))),
              number,
              head,
              (result, out) ->
                  result
                      .getEntriesList()
                      .forEach(entry -> out.bytes(key(entry)).bytes(value(entry))));
      case Calls.TIME ->
          adapted(
              call.setTime(read),
              number,
              head,
              (result, out) -> out.number(result.getTimestamp()).number(result.getOldest()));
      case Calls.MOVE ->
          adapted(
              call.setMove(
                  MoveProto.newBuilder()
                      .setTimeoutMillis(number)
                      .setKeys(Parts.range(in))
                      .setGroup(Parts.text(in))),
              0,
              head,
              (result, out) -> {});
      case Calls.BALANCE -> adapted(call.setBalance(number), 0, head, (result, out) -> {});
      default -> throw unknown(kind);
    };
  }

  private static void ranges(ResultProto result, Parts.Writer out) {
    out.bytes(result.getText().getBytes(UTF_8));
    for (MoveProto range : result.getRangesList()) {
      Parts.range(out, range.getKeys())
          .bytes(range.getGroup().getBytes(UTF_8))
          .bytes(range.hasLeader() ? range.getLeader().getBytes(UTF_8) : null);
    }
  }

  private static void version(EntryProto entry, Parts.Writer out) {
    out.bytes(value(entry))
        .number(entry.getCommitTs())
        .number(entry.getExpireAt())
        .number(large(entry))
        .number(entry.getLargeId());
  }

  private static byte[] key(EntryProto entry) {
    return entry.getKey().toByteArray();
  }

  private static byte[] value(EntryProto entry) {
    return entry.getValue().toByteArray();
  }

  private static long large(EntryProto entry) {
    return Protos.isLarge(entry) ? entry.getLargeLength() : Calls.NOT_LARGE;
  }

  private static int limit(Parts.Reader in) throws IOException {
    return (int) Math.max(0, Math.min(in.number(), Integer.MAX_VALUE));
  }

  private static IOException unknown(int kind) {
    return new IOException("this release does not support calls of kind " + kind);
  }
}
