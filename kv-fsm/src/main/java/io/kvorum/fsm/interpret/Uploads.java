// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LargeReference;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.UploadState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Values that are written in pieces: their chunks are state records that no read shows, until the
 * upload is finished and a version of its key says where they are.
 */
final class Uploads {

  private static final byte[] NO_BYTES = {};

  private final RaftBatch batch;
  private final Totals totals;
  private final DueRecords due;
  private final Validation validation;
  private final HandOvers handOvers;
  private final CommitRecords commits;
  private final SharedUploads shared;

  Uploads(
      RaftBatch batch,
      Totals totals,
      DueRecords due,
      Validation validation,
      HandOvers handOvers,
      CommitRecords commits,
      SharedUploads shared) {
    this.batch = batch;
    this.totals = totals;
    this.due = due;
    this.validation = validation;
    this.handOvers = handOvers;
    this.commits = commits;
    this.shared = shared;
  }

  /**
   * The pieces that a request adds to an upload.
   *
   * @param first the number of the first piece
   * @param pieces chunks, or references to blobs
   * @param length tells how many bytes of the value are in such a piece
   */
  private record Added(
      UploadKeys keys, long first, List<byte[]> pieces, ToIntFunction<byte[]> length) {}

  /** Adds bytes that become records. */
  Outcome add(Request.Upload request, long now) {
    checkIdle(request.idleMillis());
    if (request.chunks().isEmpty()) {
      throw new InvalidArgumentException("an upload was given no chunk, it needs at least one");
    }
    for (byte[] chunk : request.chunks()) {
      InterpreterLimits.between(chunk.length, 1, InterpreterLimits.CHUNK_BYTES, "bytes of a chunk");
    }
    Added chunks =
        new Added(UploadKeys.CHUNKS, request.first(), request.chunks(), chunk -> chunk.length);
    return add(request.upload(), chunks, request.idleMillis(), now);
  }

  /**
   * Adds references to bytes that are kept beside the log; none to begin, or to prolong the upload.
   */
  Outcome addBlobs(long upload, long first, List<Blob> blobs, long idleMillis, long now) {
    checkIdle(idleMillis);
    List<byte[]> references = blobs.stream().map(Blob::encode).toList();
    return add(
        upload, new Added(UploadKeys.BLOBS, first, references, Blob::lengthOf), idleMillis, now);
  }

  private static void checkIdle(long idleMillis) {
    InterpreterLimits.between(
        idleMillis,
        InterpreterLimits.MIN_UPLOAD_MILLIS,
        InterpreterLimits.MAX_UPLOAD_MILLIS,
        "idleMillis of an upload");
  }

  private Outcome add(long name, Added added, long idleMillis, long now) {
    boolean begins = name == 0;
    UploadState state =
        begins ? new UploadState(idleMillis, now, 0, 0, 0) : openAt(added.keys(), name, now);
    if (state == null) {
      return new Outcome.UploadUnknown();
    }
    if (added.first() < 0 || added.first() > state.chunks()) {
      String piece = added.keys().piece();
      throw new InvalidArgumentException(
          "an upload of "
              + state.chunks()
              + " "
              + piece
              + "s was given "
              + piece
              + " "
              + added.first()
              + "; the next one is "
              + state.chunks());
    }
    if (begins && totals.uploads() >= InterpreterLimits.UPLOADS) {
      return new Outcome.UploadsOpen(totals.uploads());
    }
    long upload = begins ? now : name;
    checkRepeated(upload, added, state);
    UploadState grown = append(upload, added, state, now);
    if (begins) {
      totals.addUploads(1);
      due.add(grown.expireAt(), added.keys().upload(upload));
    }
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }

  /** A repeated piece must equal the stored piece; then the repetition does no harm. */
  private void checkRepeated(long upload, Added added, UploadState state) {
    UploadKeys keys = added.keys();
    for (int i = 0; i < added.pieces().size() && added.first() + i < state.chunks(); i++) {
      byte[] there = batch.getRecord(keys.pieceOf(upload, added.first() + i));
      if (!Arrays.equals(there, added.pieces().get(i))) {
        throw new InvalidArgumentException(
            keys.piece()
                + " "
                + (added.first() + i)
                + " of an upload was sent again with other bytes");
      }
    }
  }

  private UploadState append(long upload, Added added, UploadState state, long now) {
    long length = state.length();
    long chunks = state.chunks();
    int checksum = state.checksum();
    int known = (int) Math.min(added.pieces().size(), state.chunks() - added.first());
    for (byte[] piece : added.pieces().subList(known, added.pieces().size())) {
      batch.putRecord(added.keys().pieceOf(upload, chunks), piece);
      chunks++;
      length += added.length().applyAsInt(piece);
      checksum = UploadChecksum.next(checksum, piece);
    }
    long expireAt = LogTime.after(now, state.idleMillis());
    UploadState grown = new UploadState(state.idleMillis(), expireAt, chunks, length, checksum);
    batch.putRecord(added.keys().upload(upload), grown.encode());
    return grown;
  }

  Outcome finish(Request.FinishUpload finish, long now) {
    UploadKeys keys = keysOf(finish.upload());
    UploadState state = openAt(keys, finish.upload(), now);
    if (state == null) {
      return new Outcome.UploadUnknown();
    }
    checkComplete(keys, state, finish.chunks(), finish.length(), finish.checksum());
    // For locks and for watches the finish is a write of the key like any other.
    Mutation.Put put =
        new Mutation.Put(finish.key(), NO_BYTES, finish.expireAt(), finish.timeToLiveMillis());
    List<Mutation> write = List.of(put);
    Outcome refusal =
        finish.move() == 0
            ? handOvers.ofWrites(write)
            : handOvers.ofReceived(finish.key(), finish.move());
    if (refusal == null && finish.unchangedSince() != 0) {
      refusal = validation.ofChanges(write, finish.unchangedSince(), now);
    }
    refusal = refusal == null ? validation.ofWrites(write, now) : refusal;
    if (refusal != null) {
      return refusal;
    }
    shared.putVersion(put, new LargeReference(state.length(), finish.upload()), now);
    if (finish.move() == 0) {
      commits.written(write, now);
    }
    batch.putRecord(keys.upload(finish.upload()), state.finished().encode());
    totals.addUploads(-1);
    return new Outcome.Committed(now);
  }

  private static void checkComplete(
      UploadKeys keys, UploadState state, long pieces, long length, int checksum) {
    if (state.chunks() == 0) {
      throw new InvalidArgumentException("an upload without parts was finished");
    }
    if (state.chunks() != pieces || state.length() != length || state.checksum() != checksum) {
      throw new InvalidArgumentException(
          "an upload of "
              + state.chunks()
              + " "
              + keys.piece()
              + "s with "
              + state.length()
              + " bytes was finished as one of "
              + pieces
              + " with "
              + length
              + ", or with another checksum");
    }
  }

  /** Puts references in the place of chunks; versions go on to name the same upload. */
  Outcome replace(Request.ReplaceUpload replace, long now) {
    UploadKeys blobs = UploadKeys.BLOBS;
    UploadState state = openAt(blobs, replace.upload(), now);
    byte[] chunks = batch.getRecord(UploadKeys.CHUNKS.upload(replace.replaced()));
    if (state == null || chunks == null) {
      return new Outcome.UploadUnknown();
    }
    checkComplete(blobs, state, replace.parts(), replace.length(), replace.checksum());
    UploadState replaced = UploadState.decode(chunks);
    if (!replaced.isFinished() || replaced.length() != state.length()) {
      throw new InvalidArgumentException(
          "an upload of " + state.length() + " bytes cannot replace " + replaced);
    }
    for (long number = 0; number < state.chunks(); number++) {
      byte[] blob = batch.getRecord(blobs.pieceOf(replace.upload(), number));
      if (blob == null) {
        throw new StoreCorruptException(
            "stored data is damaged: blob " + number + " of an upload is missing", null);
      }
      batch.putRecord(blobs.pieceOf(replace.replaced(), number), blob);
    }
    batch.putRecord(blobs.upload(replace.replaced()), state.finished().encode());
    batch.deleteRecords(UploadKeys.CHUNKS.all(replace.replaced()));
    giveUp(blobs, replace.upload());
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }

  /** Drops an upload, and returns the request that it held; null if there is no such upload. */
  @Nullable Request take(Request.Staged staged, long now) {
    UploadKeys keys = UploadKeys.CHUNKS;
    UploadState state = openAt(keys, staged.upload(), now);
    if (state == null) {
      return null;
    }
    if (state.length() != staged.length() || state.length() > InterpreterLimits.STAGED_BYTES) {
      giveUp(keys, staged.upload());
      throw new InvalidArgumentException(
          "an upload of "
              + state.length()
              + " bytes cannot be a staged request of "
              + staged.length());
    }
    ByteBuffer bytes = ByteBuffer.allocate((int) state.length());
    for (long number = 0; number < state.chunks(); number++) {
      byte[] chunk = batch.getRecord(keys.pieceOf(staged.upload(), number));
      if (chunk == null) {
        throw new StoreCorruptException(
            "stored data is damaged: chunk " + number + " of an upload is missing", null);
      }
      bytes.put(chunk);
    }
    giveUp(keys, staged.upload());
    return writeIn(bytes.array(), staged.ofMove());
  }

  /* No leader has seen these bytes before they were in the log, so they must not stop a replica. */
  private static Request writeIn(byte[] bytes, boolean ofMove) {
    Request request;
    try {
      request = Commands.decodeRequest(bytes);
    } catch (MalformedCommandException e) {
      throw new InvalidArgumentException("the staged bytes are no request");
    }
    if (!(request instanceof Request.Write
        || request instanceof Request.OnePhase
        || request instanceof Request.Prepare
        || (ofMove && request instanceof Request.Received))) {
      throw new InvalidArgumentException("only writes and transactions can be staged");
    }
    Proposable.check(new Command(0, List.of(request)));
    return request;
  }

  Outcome abort(long upload, long now) {
    UploadKeys keys = keysOf(upload);
    if (openAt(keys, upload, now) == null) {
      return new Outcome.UploadUnknown();
    }
    giveUp(keys, upload);
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }

  /** Gives up an upload that makes no progress; schedules another check of an upload that does. */
  void due(long upload, long now) {
    UploadKeys keys = keysOf(upload);
    UploadState state = openAt(keys, upload, now);
    if (state != null) {
      due.add(state.expireAt(), keys.upload(upload));
    }
  }

  private UploadKeys keysOf(long upload) {
    boolean hasBlobs = batch.getRecord(UploadKeys.BLOBS.upload(upload)) != null;
    return hasBlobs ? UploadKeys.BLOBS : UploadKeys.CHUNKS;
  }

  /** The state of an unfinished upload; an expired upload is removed here and now. */
  private @Nullable UploadState openAt(UploadKeys keys, long upload, long now) {
    byte[] record = batch.getRecord(keys.upload(upload));
    UploadState state = record == null ? null : UploadState.decode(record);
    if (state == null || state.isFinished()) {
      return null;
    }
    if (state.expireAt() <= now) {
      giveUp(keys, upload);
      return null;
    }
    return state;
  }

  private void giveUp(UploadKeys keys, long upload) {
    batch.deleteRecords(keys.all(upload));
    totals.addUploads(-1);
  }
}
