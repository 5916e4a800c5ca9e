// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import io.kvorum.api.Cancellation;
import io.kvorum.api.UnavailableException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The file system of a bucket, which the module kv-s3 implements. RocksDB cannot open its files,
 * nothing can be renamed, and each call is a request. A request that fails throws {@link
 * io.kvorum.api.UnavailableException}, also in a reader, so an outage never looks like damage.
 *
 * <p>A lock is a lease. A writer that has lost one overwrites nothing that its successor has
 * written, and each of its threads makes at most one more change.
 */
public interface ObjectStorage extends BackupStorage {

  /**
   * Whether the server works but denies the request, as it does for an archived object or a
   * disabled encryption key. Other objects may still be readable.
   */
  static boolean isDenied(UnavailableException failure) {
    return failure.getCause() instanceof AccessDeniedException;
  }

  /** The shortest time between two objects with commits. */
  Duration commitInterval();

  /** Writes a new file; false, without a change, if there is one with other content. */
  boolean add(Path file, byte[] content) throws IOException;

  /**
   * Sends a file of this host.
   *
   * @throws IOException if the file has another hash
   */
  void upload(Path local, Path file, String sha256, Cancellation cancel) throws IOException;

  /** Whether this client has the right to delete the files of a backup. */
  boolean mayDelete(Path backup) throws IOException;

  /** Hides a backup that is about to be written. */
  void begin(Path backup, boolean mayDelete) throws IOException;

  /** Shows a backup that was {@link #begin begun}. */
  void publish(Path backup) throws IOException;

  /** The files below a directory, at any depth, whose paths contain a text. */
  List<Path> files(Path directory, String infix) throws IOException;
}
