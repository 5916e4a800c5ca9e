// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.LargeReference;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.LargeCopy;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Makes requests for values in parts, mostly such that fit what was sent before. */
final class UploadUniverse {

  private static final long MAX_MILLIS = 100_000;

  private final Random random;
  private final List<Version> versions = new ArrayList<>();
  private boolean isFresh; // the last version: hardly anybody has changed it yet
  private final List<Sent> uploads =
      new ArrayList<>(List.of(new Sent(-3, false), new Sent(5, true)));

  UploadUniverse(long seed) {
    this.random = new Random(~seed);
  }

  /** What was sent of one upload and taken. */
  private static final class Sent {
    final long upload;
    final boolean hasParts;
    final List<byte[]> chunks = new ArrayList<>(); // or references to parts

    Sent(long upload, boolean hasParts) {
      this.upload = upload;
      this.hasParts = hasParts;
    }
  }

  /** A version with a large value, as it was committed. */
  private record Version(byte[] key, LargeReference value, long commitTs) {}

  /** Whether the next request is one of these. */
  boolean hasTurn() {
    return isFresh || random.nextInt(4) == 0;
  }

  Request request(List<byte[]> keys, long time) {
    if (isFresh || (!versions.isEmpty() && random.nextInt(6) == 0)) {
      return copy(keys, time);
    }
    Sent sent = recent();
    return switch (random.nextInt(10)) {
      case 0, 1, 2 -> {
        boolean hasParts = random.nextBoolean();
        yield add(hasParts, 0, random.nextInt(9) == 0 ? 1 : 0, chunks(hasParts));
      }
      case 3, 4, 5 -> continued(sent);
      case 6 -> random.nextInt(3) == 0 ? new Request.AbortUpload(sent.upload) : continued(sent);
      default -> finish(sent, keys.get(random.nextInt(keys.size())), time);
    };
  }

  /* It has read the version that it copies, so a change of that one is a conflict. */
  private Request copy(List<byte[]> keys, long time) {
    int back = isFresh ? 0 : random.nextInt(Math.min(3, versions.size()));
    isFresh = false;
    Version from = versions.get(versions.size() - 1 - back);
    int wrong = random.nextInt(20);
    LargeReference value =
        new LargeReference(
            from.value.length() + (wrong == 0 ? 1 : 0), wrong == 1 ? 77 : from.value.id());
    List<Mutation> puts = new ArrayList<>();
    List<LargeCopy> copies = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      byte[] key = keys.get((random.nextInt(keys.size()) / 3) * 3 + i); // another one each time
      long expireAt = random.nextInt(4) == 0 ? time + ((long) random.nextInt(100_000) << 16) : 0;
      puts.add(new Mutation.Put(key, new byte[0], expireAt));
      copies.add(new LargeCopy(key, value));
    }
    if (random.nextInt(3) == 0) {
      puts.add(new Mutation.Put(keys.get(keys.size() - 1), new byte[] {1}, 0));
      copies.removeIf(copy -> Arrays.equals(copy.key(), keys.get(keys.size() - 1)));
    }
    TransactionRequest transaction =
        new TransactionRequest(from.commitTs, puts, List.of(from.key), List.of(), copies);
    return random.nextBoolean()
        ? new Request.OnePhase(transaction)
        : new Request.Prepare(
            new TransactionId(0, random.nextInt(5)), transaction, random.nextInt(4) * 40_000L);
  }

  private Request continued(Sent sent) {
    int back = random.nextInt(3) == 0 ? random.nextInt(sent.chunks.size() + 2) - 1 : 0;
    int first = sent.chunks.size() - back;
    List<byte[]> chunks = new ArrayList<>();
    if (back > 0 && random.nextInt(5) > 0) {
      chunks.addAll(sent.chunks.subList(first, sent.chunks.size()));
    }
    boolean hasParts = sent.hasParts ^ random.nextInt(20) == 0;
    if (hasParts != sent.hasParts) {
      chunks.clear();
    }
    chunks.addAll(chunks(hasParts));
    return add(hasParts, sent.upload, first, chunks);
  }

  private Request add(boolean hasParts, long upload, long first, List<byte[]> chunks) {
    return hasParts
        ? new Request.UploadParts(
            upload, first, chunks.stream().map(Blob::decode).toList(), millis())
        : new Request.Upload(upload, first, chunks, millis());
  }

  private Request finish(Sent sent, byte[] key, long time) {
    long length = 0;
    int checksum = 0;
    for (byte[] chunk : sent.chunks) {
      length += sent.hasParts ? Blob.lengthOf(chunk) : chunk.length;
      checksum = UploadChecksum.next(checksum, chunk);
    }
    int wrong = random.nextInt(30);
    long expireAt = random.nextInt(4) == 0 ? time + ((long) random.nextInt(100_000) << 16) : 0;
    return new Request.FinishUpload(
        sent.upload,
        key,
        sent.chunks.size() + (wrong == 0 ? 1 : 0),
        length + (wrong == 1 ? 1 : 0),
        checksum + (wrong == 2 ? 1 : 0),
        expireAt,
        expireAt == 0 && random.nextInt(4) == 0 ? 1 + random.nextInt(100_000) : 0);
  }

  private List<byte[]> chunks(boolean hasParts) {
    if (hasParts) {
      return chunks(false).stream()
          .filter(chunk -> chunk.length > 0)
          .map(chunk -> Blob.of(ByteBuffer.wrap(chunk)).encode())
          .toList();
    }
    List<byte[]> chunks = new ArrayList<>();
    for (int i = random.nextInt(20) == 0 ? 0 : 1 + random.nextInt(2); i > 0; i--) {
      byte[] chunk = new byte[random.nextInt(20) == 0 ? 0 : 1 + random.nextInt(3)];
      random.nextBytes(chunk);
      chunks.add(chunk);
    }
    return chunks;
  }

  private long millis() {
    return random.nextInt(20) == 0 ? 0 : 1_000 + random.nextInt((int) MAX_MILLIS);
  }

  private Sent recent() {
    return uploads.get(uploads.size() - 1 - random.nextInt(Math.min(3, uploads.size())));
  }

  /** Uses what was begun, and knows what was taken. */
  void learn(Request request, Outcome outcome) {
    Request inner = request instanceof Request.Once once ? once.request() : request;
    if (!(outcome instanceof Outcome.Committed committed)) {
      return;
    } else if (inner instanceof Request.Upload upload) {
      learn(upload, false, committed);
    } else if (inner instanceof Request.FinishUpload finish) {
      LargeReference value = new LargeReference(finish.length(), finish.upload());
      versions.add(new Version(finish.key(), value, committed.commitTs()));
      isFresh = true;
    } else if (inner instanceof Request.OnePhase onePhase) {
      for (LargeCopy copy : onePhase.transaction().copies()) {
        versions.add(new Version(copy.key(), copy.value(), committed.commitTs()));
      }
    } else if (inner instanceof Request.UploadParts parts) {
      List<byte[]> references = parts.parts().stream().map(Blob::encode).toList();
      learn(
          new Request.Upload(parts.upload(), parts.first(), references, parts.idleMillis()),
          true,
          committed);
    }
  }

  private void learn(Request.Upload upload, boolean hasParts, Outcome.Committed committed) {
    if (upload.upload() == 0) {
      uploads.add(new Sent(committed.commitTs(), hasParts));
    }
    for (Sent sent : uploads) {
      if (sent.upload == (upload.upload() == 0 ? committed.commitTs() : upload.upload())) {
        int known = sent.chunks.size() - (int) upload.first();
        if (known < upload.chunks().size()) {
          sent.chunks.addAll(upload.chunks().subList(known, upload.chunks().size()));
        }
      }
    }
  }
}
