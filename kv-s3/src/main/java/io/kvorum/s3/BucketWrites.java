// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Changes the objects of a bucket under the leases of this process, and waits out outages.
 * Thread-safe.
 *
 * <p>Invariant: a write first learns the ETag of its object, then checks the leases before each
 * attempt, and is conditional on that ETag. A successor writes only after the check. So however
 * long a request is delayed, it replaces nothing that a successor has written.
 */
record BucketWrites(Bucket bucket, Set<BucketLease> leases) {

  private static final Logger LOG = LoggerFactory.getLogger(BucketWrites.class);

  /** A longer file is sent in parts, so that an outage costs one part. */
  private static final int PART_BYTES = 8 << 20;

  private static final String TYPE = "application/octet-stream";

  private <T> T fenced(Outages.Step<T, IOException> change) throws IOException {
    return bucket
        .outages()
        .waitOut(() -> {
          for (BucketLease lease : leases) {
            lease.check();
          }
          return change.run();
        });
  }

  /* For a request that not every server or policy allows, and that has a plainer substitute. */
  private <T> Optional<T> unlessRefused(Outages.Step<Optional<T>, IOException> change)
      throws IOException {
    try {
      return fenced(change);
    } catch (UnavailableException e) {
      if (Outages.isOutage(e)) {
        throw e;
      }
      LOG.debug("the S3 server rejected the request; retrying with a simpler one", e);
      return Optional.empty();
    }
  }

  private @Nullable String etag(String key) {
    return bucket.head(key).map(Bucket.Head::etag).orElse(null);
  }

  /* An earlier attempt may have lost only its answer. */
  private boolean has(String key, Digests digests) {
    return bucket.head(key).filter(head -> digests.sha256().equals(head.sha256())).isPresent();
  }

  private boolean put(String key, RequestBody body, Digests digests, @Nullable String etag)
      throws IOException {
    return fenced(() -> bucket.put(key, body, digests, etag)).isPresent() || has(key, digests);
  }

  private void replace(String key, RequestBody body, Digests digests, @Nullable String etag)
      throws IOException {
    if (!put(key, body, digests, etag)) {
      throw new IOException(
          "s3://" + bucket.name() + "/" + key + " was changed or deleted by another writer");
    }
  }

  /** Writes a new object; false if there is one with other content. */
  boolean add(String key, byte[] content) throws IOException {
    return put(key, RequestBody.fromBytes(content), Digests.of(content), null);
  }

  void replace(String key, byte[] content) throws IOException {
    replace(key, RequestBody.fromBytes(content), Digests.of(content), etag(key));
  }

  /** See {@link ObjectStorage#upload}. */
  void upload(Path local, String key, String sha256, Cancellation cancel) throws IOException {
    List<InputStream> opened = new ArrayList<>(); // one for each attempt and signature
    try {
      Digests digests;
      try (InputStream in = cancellable(local, cancel)) {
        digests = Digests.of(in);
      }
      if (!digests.sha256().equals(sha256)) {
        throw new IOException(local + " is damaged: its SHA-256 does not match the manifest");
      }
      String etag = etag(key);
      if (Files.size(local) <= PART_BYTES || !isSentInParts(local, key, digests, etag, cancel)) {
        RequestBody body =
            RequestBody.fromContentProvider(
                () -> {
                  opened.add(cancellable(local, cancel));
                  return opened.get(opened.size() - 1);
                },
                Files.size(local),
                TYPE);
        replace(key, body, digests, etag);
      }
    } catch (UncheckedIOException e) {
      throw Objects.requireNonNull(e.getCause());
    } finally {
      for (InputStream in : opened) {
        in.close();
      }
    }
  }

  private boolean isSentInParts(
      Path local, String key, Digests digests, @Nullable String etag, Cancellation cancel)
      throws IOException {
    String upload = unlessRefused(() -> bucket.beginParts(key, digests.sha256())).orElse(null);
    if (upload == null) {
      return false;
    }
    boolean isJoined = false;
    try (InputStream in = cancellable(local, cancel)) {
      long bytes = Files.size(local);
      List<CompletedPart> parts = new ArrayList<>();
      for (long offset = 0; offset < bytes; offset += PART_BYTES) {
        byte[] part = in.readNBytes(PART_BYTES);
        RequestBody body =
            RequestBody.fromContentProvider(
                () -> cancellable(new ByteArrayInputStream(part), cancel), part.length, TYPE);
        String md5 = Digests.of(part).md5();
        parts.add(fenced(() -> bucket.putPart(key, upload, parts.size() + 1, body, md5)));
      }
      isJoined = unlessRefused(() -> bucket.joinParts(key, upload, parts, bytes, etag)).isPresent();
      return isJoined || has(key, digests);
    } finally {
      if (!isJoined) {
        dropParts(key, upload);
      }
    }
  }

  private void dropParts(String key, String upload) {
    try {
      bucket.dropParts(key, upload);
    } catch (UnavailableException e) {
      LOG.debug(
          "could not abort a multipart upload; the bucket's lifecycle rules must remove"
              + " its parts",
          e);
    }
  }

  private static InputStream cancellable(Path local, Cancellation cancel) {
    try {
      return cancellable(Files.newInputStream(local), cancel);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static InputStream cancellable(InputStream content, Cancellation cancel) {
    return new FilterInputStream(content) {
      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        if (cancel.isCancelled()) {
          throw new CancelledException("the backup was cancelled");
        }
        return in.read(target, offset, length);
      }
    };
  }

  /** Lets the server copy an object; false if it refuses. */
  boolean copy(String from, Bucket.Head source, String to) throws IOException {
    return unlessRefused(() -> Optional.of(bucket.copy(from, source, to))).orElse(false);
  }

  void delete(String key) throws IOException {
    boolean _ =
        fenced(() -> {
          bucket.delete(key);
          return true;
        });
  }

  void delete(List<String> keys) throws IOException {
    for (int from = 0; from < keys.size(); from += Bucket.MOST_KEYS) {
      List<String> some = keys.subList(from, Math.min(keys.size(), from + Bucket.MOST_KEYS));
      if (some.size() == 1
          || !unlessRefused(() -> Optional.of(bucket.delete(some))).orElse(false)) {
        for (String key : some) {
          delete(key);
        }
      }
    }
  }
}
