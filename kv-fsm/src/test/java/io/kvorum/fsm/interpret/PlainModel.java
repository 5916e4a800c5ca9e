// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.Codec;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.LargeCopy;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What commands do, said as plainly as possible: every question is answered by walking over
 * everything there is. Knows only arguments that the store accepts.
 */
final class PlainModel {

  private static final long MILLI = 1L << 16;

  private record Cell(byte @Nullable [] value, long expireAt, boolean large) {

    Cell(byte @Nullable [] value, long expireAt) {
      this(value, expireAt, false);
    }
  }

  private static final class Upload {
    final long idle;
    final boolean hasParts;
    final List<byte[]> chunks = new ArrayList<>(); // or references to parts
    long expireAt;

    Upload(long idle, boolean hasParts) {
      this.idle = idle;
      this.hasParts = hasParts;
    }

    byte[] bytes() {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      chunks.forEach(
          chunk -> bytes.writeBytes(hasParts ? UploadInvariants.bytes(Blob.decode(chunk)) : chunk));
      return bytes.toByteArray();
    }

    int checksum() {
      int checksum = 0;
      for (byte[] chunk : chunks) {
        checksum = UploadChecksum.next(checksum, chunk);
      }
      return checksum;
    }
  }

  private static final class Pending {
    final long preparedTs;
    final long expireAt;
    final long lifeMillis;
    final Request.Prepare prepare;

    Pending(long preparedTs, long expireAt, long lifeMillis, Request.Prepare prepare) {
      this.preparedTs = preparedTs;
      this.expireAt = expireAt;
      this.lifeMillis = lifeMillis;
      this.prepare = prepare;
    }
  }

  private record Finished(boolean committed, long ts, boolean settled) {}

  private static final class Session {
    long expireAt;
    long floor = 1;
    final long timeToLive;
    final Map<Long, Outcome> outcomes = new HashMap<>();

    Session(long timeToLive) {
      this.timeToLive = timeToLive;
    }
  }

  private final TreeMap<byte[], TreeMap<Long, Cell>> keys = new TreeMap<>(Arrays::compareUnsigned);
  private final Map<TransactionId, Pending> prepared = new HashMap<>();
  private final Map<TransactionId, Finished> finished = new HashMap<>();
  private final Map<Long, Session> sessions = new HashMap<>();
  private final Map<Long, Upload> uploads = new HashMap<>();
  private final Map<Long, byte[]> finishedUploads = new HashMap<>();
  private final TreeMap<Long, List<RecordedCommit.Change>> changed = new TreeMap<>();
  private long last;
  private long watermark;
  private int level = 1;
  private long routesVersion;
  private @Nullable PlainHoldings holdings;

  long lastCommitTs() {
    return last;
  }

  long watermark() {
    return watermark;
  }

  /** What commits above the watermark have changed, as text. */
  List<String> commits() {
    return changed.tailMap(watermark, false).entrySet().stream()
        .map(
            commit -> RecordInvariants.text(new RecordedCommit(commit.getKey(), commit.getValue())))
        .toList();
  }

  List<Outcome> apply(Command command) {
    List<Outcome> outcomes = new ArrayList<>();
    for (Request request : command.requests()) {
      long now = Math.max(last + 1, command.clockHint());
      passTo(now);
      outcomes.add(request instanceof Request.Once once ? once(once, now) : carryOut(request, now));
    }
    last = Math.max(last, command.clockHint());
    return outcomes;
  }

  /** Everything that expires does so at its time, whether or not anybody looks. */
  private void passTo(long now) {
    for (Pending pending : List.copyOf(prepared.values())) {
      if (pending.expireAt != 0 && pending.expireAt <= now) {
        prepared.remove(pending.prepare.id());
        finished.put(pending.prepare.id(), new Finished(false, pending.expireAt, true));
      }
    }
    finished
        .values()
        .removeIf(end -> end.settled && end.ts + InterpreterLimits.FINISHED_MILLIS * MILLI <= now);
    sessions.values().removeIf(session -> session.expireAt <= now);
    uploads.values().removeIf(upload -> upload.expireAt <= now);
  }

  private Outcome once(Request.Once once, long now) {
    Session session = sessions.get(once.session());
    if (session == null) {
      return new Outcome.SessionUnknown();
    }
    if (once.sequence() < session.floor) {
      return new Outcome.SequenceForgotten(session.floor);
    }
    long floor = Math.max(session.floor, once.acknowledgedBelow());
    if (once.sequence() >= floor + InterpreterLimits.SESSION_WINDOW) {
      return new Outcome.Invalid("");
    }
    session.floor = floor;
    session.expireAt = now + session.timeToLive * MILLI;
    Outcome earlier = session.outcomes.get(once.sequence());
    if (earlier != null) {
      return new Outcome.Duplicate(earlier, LogPosition.NONE); // which is not compared
    }
    Outcome outcome = carryOut(once.request(), now);
    session.outcomes.put(once.sequence(), outcome);
    return outcome;
  }

  private Outcome carryOut(Request request, long now) {
    boolean elsewhere =
        holdings != null && Boolean.FALSE.equals(holdings.isHere(asDeletes(request)));
    return elsewhere ? new Outcome.NotHeld(new byte[0]) : carryOutHere(request, now);
  }

  private Outcome carryOutHere(Request request, long now) {
    return switch (request) {
      case Request.Fence _ -> new Outcome.Fenced();
      case Request.Write write when !write.updates().isEmpty() -> {
        Outcome locked = lockOnWrites(asDeletes(write.mutations(), write.updates()));
        yield locked != null ? locked : update(write, now);
      }
      case Request.Write write -> {
        Outcome locked = lockOnWrites(write.mutations());
        yield locked != null ? locked : commit(write.mutations(), now);
      }
      case Request.DeletePrefix delete -> deletePrefix(delete, now);
      case Request.OnePhase onePhase -> {
        Outcome refusal = refusal(onePhase.transaction(), now);
        refusal = refusal == null ? refusalOfCopies(onePhase.transaction()) : refusal;
        if (refusal != null) {
          yield refusal;
        }
        TransactionRequest resolved = resolved(onePhase.transaction(), now);
        yield resolved == null ? new Outcome.Invalid("") : commit(resolved, now);
      }
      case Request.Prepare prepare -> prepare(prepare, now);
      case Request.Commit commit -> end(commit.id(), true, now);
      case Request.Decide decide -> end(decide.id(), now < decide.before(), now);
      case Request.Abort abort -> end(abort.id(), false, now);
      case Request.Settled settled -> {
        finished.computeIfPresent(
            settled.ids().get(0), (id, end) -> new Finished(end.committed, end.ts, true));
        yield committed(now);
      }
      case Request.Routes routes -> {
        last = now;
        if (routes.replaced() != routesVersion) {
          yield new Outcome.Conflict(ConflictKind.WRITE, RecordKeys.routes());
        }
        routesVersion++;
        yield committed(now);
      }
      case Request.HandOver handOver -> handOver(handOver, now);
      case Request.Received received -> {
        for (Mutation mutation : received.mutations()) {
          if (holdings == null || !holdings.receives(mutation.key(), received.move())) {
            yield new Outcome.NotHeld(mutation.key());
          }
        }
        yield write(received.mutations(), now);
      }
      case Request.OpenSession open -> {
        Session session = new Session(open.timeToLiveMillis());
        session.expireAt = now + open.timeToLiveMillis() * MILLI;
        sessions.put(now, session);
        yield committed(now);
      }
      case Request.KeepAlive keepAlive -> {
        Session session = sessions.get(keepAlive.session());
        if (session != null) {
          session.expireAt = now + session.timeToLive * MILLI;
        }
        yield session == null ? new Outcome.SessionUnknown() : committed(now);
      }
      case Request.CloseSession close ->
          sessions.remove(close.session()) == null ? new Outcome.SessionUnknown() : committed(now);
      case Request.Watermark raise -> {
        if (raise.minRetainedTs() >= now) {
          yield new Outcome.Invalid("");
        }
        watermark = Math.max(watermark, raise.minRetainedTs());
        yield committed(now);
      }
      case Request.RaiseLevel raise -> {
        if (raise.level() > Request.HISTORY_LEVEL && level < Request.HISTORY_LEVEL) {
          yield new Outcome.Invalid("");
        }
        level = Math.max(level, raise.level());
        yield committed(now);
      }
      case Request.Upload upload -> {
        List<byte[]> chunks = upload.chunks();
        yield chunks.isEmpty() || chunks.stream().anyMatch(chunk -> chunk.length == 0)
            ? new Outcome.Invalid("")
            : upload(upload, false, now);
      }
      case Request.UploadParts parts -> {
        List<byte[]> references = parts.parts().stream().map(Blob::encode).toList();
        yield upload(
            new Request.Upload(parts.upload(), parts.first(), references, parts.idleMillis()),
            true,
            now);
      }
      case Request.FinishUpload finish -> finish(finish, now);
      case Request.AbortUpload abort ->
          uploads.remove(abort.upload()) == null ? new Outcome.UploadUnknown() : committed(now);
      case Request.Clock clock -> committed(Math.max(now, clock.atLeast()));
      default -> throw new IllegalArgumentException("the model has no " + request);
    };
  }

  /* For holdings and locks an update is a write of its key. */
  private static Request asDeletes(Request request) {
    if (request instanceof Request.Write write) {
      return new Request.Write(asDeletes(write.mutations(), write.updates()));
    }
    return request instanceof Request.OnePhase one
        ? new Request.OnePhase(asDeletes(one.transaction()))
        : request;
  }

  private static TransactionRequest asDeletes(TransactionRequest of) {
    return new TransactionRequest(
        of.startTs(), asDeletes(of.mutations(), of.updates()), of.readKeys(), of.readRanges());
  }

  private static List<Mutation> asDeletes(List<Mutation> mutations, List<Update> updates) {
    return Stream.concat(
            mutations.stream(), updates.stream().map(one -> Mutation.delete(one.key())))
        .toList();
  }

  private Outcome update(Request.Write write, long now) {
    List<Mutation> all = new ArrayList<>(write.mutations());
    Outcome outcome = evaluate(write.updates(), all, now);
    if (outcome instanceof Outcome.Updated) {
      commit(all, now);
    } else if (outcome instanceof Outcome.Unmet) {
      last = now;
    }
    return outcome;
  }

  /* Null: it is refused. */
  private @Nullable TransactionRequest resolved(TransactionRequest of, long now) {
    if (of.updates().isEmpty()) {
      return of;
    }
    List<Mutation> all = new ArrayList<>(of.mutations());
    List<byte[]> read = new ArrayList<>(of.readKeys());
    of.updates().forEach(update -> read.add(update.key()));
    return evaluate(of.updates(), all, now) instanceof Outcome.Updated
        ? new TransactionRequest(now - 1, all, read, of.readRanges(), of.copies())
        : null;
  }

  /* Appends the results to the mutations. It does not use Update.applyTo, which it checks. */
  private Outcome evaluate(List<Update> updates, List<Mutation> mutations, long now) {
    Map<ByteBuffer, Cell> results = new LinkedHashMap<>();
    List<Long> numbers = new ArrayList<>();
    for (int i = 0; i < updates.size(); i++) {
      Update update = updates.get(i);
      byte[] key = update.key();
      if (mutations.stream().anyMatch(mutation -> Arrays.equals(mutation.key(), key))) {
        return new Outcome.Invalid("");
      }
      byte[] stored = get(key, now);
      Cell cell =
          stored == null
              ? new Cell(null, 0)
              : Objects.requireNonNull(keys.get(key)).lastEntry().getValue();
      Cell before = results.getOrDefault(ByteBuffer.wrap(key), cell);
      byte[] old = before.value();
      boolean holds =
          switch (update.kind()) {
            case ADD, MIN, MAX -> true;
            case PUT_IF_ABSENT -> old == null;
            case COMPARE_AND_SET, COMPARE_AND_DELETE -> Arrays.equals(old, update.expected());
            case EXPIRE -> old != null;
          };
      if (!holds || cell.large()) {
        boolean isLong =
            cell.large() || (stored != null && stored.length > InterpreterLimits.FOUND_BYTES);
        return new Outcome.Unmet(now, i, isLong ? null : stored, isLong);
      }
      byte[] value =
          switch (update.kind()) {
            case ADD, MIN, MAX -> old == null ? update.value() : combined(update, old);
            case PUT_IF_ABSENT, COMPARE_AND_SET -> update.value();
            case COMPARE_AND_DELETE -> null;
            case EXPIRE -> old;
          };
      if (update.kind().isNumeric()) {
        if (value == null) {
          return new Outcome.Invalid("");
        }
        numbers.add(Codec.int64().decode(value));
        if (Arrays.equals(value, old) && update.keepsExpiry()) {
          continue;
        }
      }
      long own = -update.timeToLiveMillis(); // from the commit
      results.put(
          ByteBuffer.wrap(key),
          new Cell(value, old != null && update.keepsExpiry() ? before.expireAt() : own));
    }
    results.forEach((key, cell) ->
        mutations.add(
            cell.value() == null
                ? Mutation.delete(bytes(key))
                : new Mutation.Put(
                    bytes(key),
                    cell.value(),
                    Math.max(0, cell.expireAt()),
                    Math.max(0, -cell.expireAt()))));
    return new Outcome.Updated(now, !mutations.isEmpty(), numbers);
  }

  private static byte[] bytes(ByteBuffer key) {
    byte[] bytes = new byte[key.remaining()];
    key.duplicate().get(bytes);
    return bytes;
  }

  /* Null: no number, or an overflow. */
  private static byte @Nullable [] combined(Update update, byte[] old) {
    if (old.length != 8) {
      return null;
    }
    BigInteger a = BigInteger.valueOf(Codec.int64().decode(old));
    BigInteger b = BigInteger.valueOf(Codec.int64().decode(update.value()));
    BigInteger result =
        update.kind() == Update.Kind.ADD
            ? a.add(b)
            : update.kind() == Update.Kind.MIN ? a.min(b) : a.max(b);
    return result.bitLength() > 63 ? null : Codec.int64().encode(result.longValue());
  }

  private Outcome handOver(Request.HandOver step, long now) {
    long then = Math.max(now, step.after() + 1);
    if (step.step() == Request.HandOver.Step.HOLD) {
      holdings = holdings == null ? new PlainHoldings(step.ranges(), step.move()) : holdings;
      return committed(then);
    }
    KeyRange range = step.ranges().get(0);
    if (holdings == null || !holdings.fits(step)) {
      return new Outcome.Conflict(ConflictKind.WRITE, RecordKeys.holdings());
    }
    if (step.step() == Request.HandOver.Step.GIVE) {
      passTo(then);
      for (Pending holder : prepared.values()) {
        TransactionRequest held = holder.prepare.transaction();
        if (keysOf(held).stream().anyMatch(range::contains)
            || held.readRanges().stream().anyMatch(read -> PlainHoldings.share(read, range))) {
          return new Outcome.Locked(new byte[0], holder.prepare.id());
        }
      }
    }
    holdings.take(step);
    return committed(then);
  }

  private Outcome upload(Request.Upload request, boolean hasParts, long now) {
    List<byte[]> chunks = request.chunks();
    if (request.idleMillis() < 1_000) {
      return new Outcome.Invalid("");
    }
    Upload upload =
        request.upload() == 0
            ? new Upload(request.idleMillis(), hasParts)
            : uploads.get(request.upload());
    if (upload == null || upload.hasParts != hasParts) {
      return new Outcome.UploadUnknown();
    }
    int first = (int) request.first();
    if (first < 0 || first > upload.chunks.size()) {
      return new Outcome.Invalid("");
    }
    List<byte[]> there = upload.chunks.subList(first, upload.chunks.size());
    for (int i = 0; i < Math.min(there.size(), chunks.size()); i++) {
      if (!Arrays.equals(there.get(i), chunks.get(i))) {
        return new Outcome.Invalid("");
      }
    }
    for (int i = upload.chunks.size() - first; i < chunks.size(); i++) {
      upload.chunks.add(chunks.get(i));
    }
    upload.expireAt = now + upload.idle * MILLI;
    uploads.put(request.upload() == 0 ? now : request.upload(), upload);
    return committed(now);
  }

  private Outcome finish(Request.FinishUpload finish, long now) {
    Upload upload = uploads.get(finish.upload());
    if (upload == null) {
      return new Outcome.UploadUnknown();
    }
    if (upload.chunks.isEmpty()
        || finish.chunks() != upload.chunks.size()
        || finish.length() != upload.bytes().length
        || finish.checksum() != upload.checksum()) {
      return new Outcome.Invalid("");
    }
    Mutation.Put put =
        new Mutation.Put(
            finish.key(), upload.bytes(), finish.expireAt(), finish.timeToLiveMillis());
    List<Mutation> write = List.of(put);
    if (holdings != null && !holdings.holds(finish.key())) {
      return new Outcome.NotHeld(finish.key());
    }
    Outcome locked = lockOnWrites(write);
    if (locked != null) {
      return locked;
    }
    uploads.remove(finish.upload());
    finishedUploads.put(finish.upload(), upload.bytes());
    Outcome committed = commit(write, now);
    keys.computeIfAbsent(finish.key(), key -> new TreeMap<>())
        .put(now, new Cell(upload.bytes(), put.expireAt(now), true));
    return committed;
  }

  private @Nullable Outcome refusalOfCopies(TransactionRequest transaction) {
    for (LargeCopy copy : transaction.copies()) {
      byte[] value = finishedUploads.get(copy.value().id());
      if (value == null || value.length != copy.value().length()) {
        return new Outcome.Invalid("");
      }
    }
    return null;
  }

  private Outcome commit(TransactionRequest transaction, long now) {
    Outcome committed = commit(transaction.mutations(), now);
    for (LargeCopy copy : transaction.copies()) {
      byte[] value = finishedUploads.get(copy.value().id());
      Map<Long, Cell> versions = Objects.requireNonNull(keys.get(copy.key()));
      versions.computeIfPresent(now, (ts, cell) -> new Cell(value, cell.expireAt(), true));
    }
    return committed;
  }

  /** Whether what a read sees was written in parts. */
  boolean isLarge(byte[] key, long ts) {
    TreeMap<Long, Cell> versions = keys.get(key);
    Map.Entry<Long, Cell> newest = versions == null ? null : versions.floorEntry(ts);
    return newest != null && get(key, ts) != null && newest.getValue().large();
  }

  /** How many values in parts are not finished. */
  int openUploads() {
    return uploads.size();
  }

  private Outcome committed(long ts) {
    last = Math.max(last, ts);
    return new Outcome.Committed(ts);
  }

  private Outcome commit(List<Mutation> mutations, long now) {
    if (!mutations.isEmpty()) {
      changed.put(now, mutations.stream().map(mutation -> change(mutation, now)).toList());
    }
    return write(mutations, now);
  }

  private Outcome write(List<Mutation> mutations, long now) {
    for (Mutation mutation : mutations) {
      Cell cell =
          mutation instanceof Mutation.Put put
              ? new Cell(put.value(), put.expireAt(now))
              : new Cell(null, 0);
      keys.computeIfAbsent(mutation.key(), key -> new TreeMap<>()).put(now, cell);
    }
    return committed(now);
  }

  private Outcome deletePrefix(Request.DeletePrefix delete, long now) {
    for (Pending holder : prepared.values()) {
      TransactionRequest held = holder.prepare.transaction();
      for (byte[] key : keysOf(held)) {
        if (covers(delete, key)) {
          return new Outcome.Locked(key, holder.prepare.id());
        }
      }
      for (KeyRange range : held.readRanges()) {
        if (firstKeys(delete, range).anyMatch(key -> covers(delete, key) && range.contains(key))) {
          return new Outcome.Locked(new byte[0], holder.prepare.id());
        }
      }
    }
    for (byte[] key : List.copyOf(keys.keySet())) {
      if (covers(delete, key) && get(key, now) != null) {
        commit(List.of(Mutation.delete(key)), now);
      }
    }
    changed.put(
        now,
        List.of(new RecordedCommit.Change.PrefixDeleted(delete.prefix(), delete.excludePrefix())));
    return committed(now);
  }

  private static RecordedCommit.Change change(Mutation mutation, long now) {
    return mutation instanceof Mutation.Put put
            && (put.expireAt(now) == 0 || put.expireAt(now) > now)
        ? new RecordedCommit.Change.Put(put.key(), put.expireAt(now))
        : new RecordedCommit.Change.Deleted(mutation.key());
  }

  private static List<byte[]> keysOf(TransactionRequest transaction) {
    List<byte[]> all = new ArrayList<>(transaction.readKeys());
    transaction.mutations().forEach(mutation -> all.add(mutation.key()));
    return all;
  }

  /** One of these is the first key that both cover, if there is any, in the universe or not. */
  private static Stream<byte[]> firstKeys(Request.DeletePrefix delete, KeyRange range) {
    byte[] not = delete.excludePrefix();
    byte[] behindExcluded = not == null ? null : KeyRange.prefix(not).end();
    return Stream.of(new byte[] {0}, delete.prefix(), range.start(), behindExcluded)
        .filter(key -> key != null && key.length > 0);
  }

  private static boolean covers(Request.DeletePrefix delete, byte[] key) {
    byte[] not = delete.excludePrefix();
    return KeyRange.prefix(delete.prefix()).contains(key)
        && (not == null || !KeyRange.prefix(not).contains(key));
  }

  private @Nullable Outcome refusal(TransactionRequest transaction, long now) {
    Outcome refusal = firstRefusal(transaction, now);
    if (refusal instanceof Outcome.Conflict) {
      last = now;
    }
    return refusal;
  }

  private @Nullable Outcome firstRefusal(TransactionRequest transaction, long now) {
    long startTs = transaction.startTs();
    if (startTs >= now) {
      return new Outcome.Invalid("");
    }
    if (startTs < watermark) {
      return new Outcome.StartTooOld(watermark);
    }
    for (Mutation mutation : transaction.mutations()) {
      if (latest(mutation.key()) > startTs) {
        return new Outcome.Conflict(ConflictKind.WRITE, mutation.key());
      }
    }
    for (byte[] key : transaction.readKeys()) {
      if (latest(key) > startTs || hasExpired(key, startTs, now)) {
        return new Outcome.Conflict(ConflictKind.READ, key);
      }
    }
    for (KeyRange range : transaction.readRanges()) {
      for (byte[] key : keys.keySet()) {
        if (range.contains(key) && (latest(key) > startTs || hasExpired(key, startTs, now))) {
          return new Outcome.Conflict(ConflictKind.READ, key);
        }
      }
    }
    Outcome locked = lockOnWrites(asDeletes(transaction).mutations());
    return locked != null ? locked : lockOnReads(transaction);
  }

  private @Nullable Outcome lockOnReads(TransactionRequest reader) {
    for (Pending holder : prepared.values()) {
      for (Mutation mutation : holder.prepare.transaction().mutations()) {
        byte[] key = mutation.key();
        if (reader.readKeys().stream().anyMatch(read -> Arrays.equals(read, key))
            || reader.readRanges().stream().anyMatch(range -> range.contains(key))) {
          return new Outcome.Locked(key, holder.prepare.id());
        }
      }
    }
    return null;
  }

  private @Nullable Outcome lockOnWrites(List<Mutation> mutations) {
    for (Mutation mutation : mutations) {
      for (Pending holder : prepared.values()) {
        TransactionRequest held = holder.prepare.transaction();
        byte[] key = mutation.key();
        if (keysOf(held).stream().anyMatch(locked -> Arrays.equals(locked, key))
            || held.readRanges().stream().anyMatch(range -> range.contains(key))) {
          return new Outcome.Locked(key, holder.prepare.id());
        }
      }
    }
    return null;
  }

  private Outcome prepare(Request.Prepare prepare, long now) {
    Pending pending = prepared.get(prepare.id());
    if (pending != null) {
      return pending.prepare.equals(prepare) || !prepare.transaction().updates().isEmpty()
          ? new Outcome.Prepared(pending.preparedTs, pending.lifeMillis)
          : new Outcome.Invalid("");
    }
    if (finished.containsKey(prepare.id())) {
      return ended(prepare.id());
    }
    long oldest = now - InterpreterLimits.TRANSACTION_AGE_MILLIS * MILLI;
    if (prepare.transaction().startTs() < oldest) {
      return new Outcome.StartTooOld(oldest);
    }
    if (holdings != null && !holdings.holds(asDeletes(prepare.transaction()))) {
      return new Outcome.NotHeld(new byte[0]);
    }
    Outcome refusal = refusal(prepare.transaction(), now);
    refusal = refusal == null ? refusalOfCopies(prepare.transaction()) : refusal;
    if (refusal != null) {
      return refusal;
    }
    long expireAt = prepare.lockMillis() == 0 ? 0 : now + prepare.lockMillis() * MILLI;
    TransactionRequest resolved = resolved(prepare.transaction(), now);
    if (resolved == null) {
      return new Outcome.Invalid("");
    }
    long lifeMillis = prepare.isOfSeveral() ? lifeMillis(resolved, now) : 0;
    Request.Prepare kept =
        new Request.Prepare(prepare.id(), resolved, prepare.lockMillis(), prepare.participants());
    prepared.put(prepare.id(), new Pending(now, expireAt, lifeMillis, kept));
    last = now;
    return new Outcome.Prepared(now, lifeMillis);
  }

  private long lifeMillis(TransactionRequest transaction, long now) {
    return LongStream.of(16_000, 8_000, 4_000, 2_000, 1_000, 500, 250, 125, 62, 31, 15, 7, 3, 1)
        .filter(millis -> !hasExpired(transaction, now + millis * MILLI))
        .findFirst()
        .orElse(0);
  }

  private boolean hasExpired(TransactionRequest transaction, long now) {
    return keys.keySet().stream()
        .filter(key ->
            transaction.readKeys().stream().anyMatch(read -> Arrays.equals(read, key))
                || transaction.readRanges().stream().anyMatch(range -> range.contains(key)))
        .anyMatch(key -> hasExpired(key, transaction.startTs(), now));
  }

  private Outcome end(TransactionId id, boolean commit, long now) {
    if (finished.containsKey(id)) {
      return ended(id);
    }
    Pending pending = prepared.remove(id);
    if (pending == null && commit) {
      return new Outcome.NotPrepared();
    }
    finished.put(
        id,
        new Finished(
            commit, now, !commit || pending == null || pending.prepare.participants().isEmpty()));
    last = now;
    return commit && pending != null
        ? commit(pending.prepare.transaction(), now)
        : new Outcome.Aborted(now);
  }

  private Outcome ended(TransactionId id) {
    Finished end = finished.get(id);
    return end != null && end.committed
        ? new Outcome.AlreadyCommitted(end.ts)
        : new Outcome.AlreadyAborted();
  }

  private boolean hasExpired(byte[] key, long startTs, long now) {
    return get(key, startTs) != null && get(key, now) == null;
  }

  private long latest(byte[] key) {
    TreeMap<Long, Cell> versions = keys.get(key);
    return versions == null ? -1 : versions.lastKey();
  }

  byte @Nullable [] get(byte[] key, long ts) {
    TreeMap<Long, Cell> versions = keys.get(key);
    Map.Entry<Long, Cell> newest = versions == null ? null : versions.floorEntry(ts);
    if (newest == null) {
      return null;
    }
    Cell cell = newest.getValue();
    return cell.expireAt() != 0 && cell.expireAt() <= ts ? null : cell.value();
  }
}
