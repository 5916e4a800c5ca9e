// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.stream.Stream;

/**
 * Requests the next objects while one is read, because a day of commits has many short objects.
 * Their content waits in the connections, not in the heap. One thread.
 */
final class ReadAhead implements BackupStorage.Reader {

  private static final int OBJECTS = 16;

  private final Bucket bucket;
  private final ExecutorService threads;
  private final Map<Path, CompletableFuture<Optional<Bucket.Download>>> requested = new HashMap<>();

  ReadAhead(Bucket bucket, Scheduler scheduler) {
    this.bucket = bucket;
    this.threads = scheduler.onDemand("kvorum-s3-read");
  }

  @Override
  public InputStream open(Path file, Stream<Path> later) throws IOException {
    List<Path> next = later.limit(OBJECTS).toList();
    CompletableFuture<Optional<Bucket.Download>> own = requested.remove(file);
    dropAllBut(next);
    for (Path each : next) {
      requested.computeIfAbsent(
          each, any -> CompletableFuture.supplyAsync(() -> get(each), threads));
    }
    try {
      return (own == null ? get(file) : Blocking.join(own))
          .orElseThrow(() -> new NoSuchFileException(file.toString()));
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
  }

  private Optional<Bucket.Download> get(Path file) {
    return bucket.get(BucketPath.of(file).key());
  }

  private void dropAllBut(List<Path> wanted) {
    requested.forEach((file, download) -> {
      if (!wanted.contains(file)) {
        var _ = download.thenAccept(found -> found.ifPresent(Bucket.Download::close));
      }
    });
    requested.keySet().retainAll(wanted);
  }

  @Override
  public void close() {
    dropAllBut(List.of());
    threads.shutdown();
  }
}
