// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.LogPosition;
import io.kvorum.api.internal.codec.Hashes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;

/**
 * A directory {@code checkpoint-TERM_INDEX} with the store's files in {@code store/} and a
 * manifest.
 */
record Checkpoint(Path dir, CheckpointManifest manifest) {

  private static final Pattern NAME = Pattern.compile("checkpoint-(\\d{1,19})_(\\d{1,19})");

  static String name(LogPosition position) {
    return "checkpoint-" + position.term() + "_" + position.index();
  }

  /** The position that a directory's name states; empty when it is no checkpoint's name. */
  static Optional<LogPosition> positionOf(Path dir) {
    Matcher matcher = NAME.matcher(dir.getFileName().toString());
    if (!matcher.matches()) {
      return Optional.empty();
    }
    try {
      long term = Long.parseLong(matcher.group(1));
      return Optional.of(new LogPosition(term, Long.parseLong(matcher.group(2))));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  /** Where the store's own files are below a checkpoint's directory. */
  static Path storeDir(Path dir) {
    return dir.resolve("store");
  }

  /** Reads the checkpoint and all its files; an {@link IOException} names the damaged file. */
  static Checkpoint verified(Path dir) throws IOException {
    Checkpoint checkpoint = listed(dir);
    checkpoint.manifest().verify(dir);
    return checkpoint;
  }

  /** As {@link #verified}, but reads only the manifest, and the names and sizes of the files. */
  static Checkpoint listed(Path dir) throws IOException {
    CheckpointManifest manifest = CheckpointManifest.read(dir);
    if (!positionOf(dir).equals(Optional.of(manifest.position()))) {
      throw new IOException(
          "the checkpoint "
              + dir
              + " is inconsistent: its name does not match the log position in its manifest, "
              + manifest.position());
    }
    manifest.checkSizes(dir);
    return new Checkpoint(dir, manifest);
  }

  LogPosition position() {
    return manifest.position();
  }

  TermIndex termIndex() {
    return TermIndex.valueOf(position().term(), position().index());
  }

  Path storeDir() {
    return storeDir(dir);
  }

  /**
   * The files that a follower is sent: all of them, the manifest last. Ratis computes a missing MD5
   * from the bytes that it sends, so {@link SentFiles} must verify those.
   */
  SnapshotInfo toSnapshot() throws IOException {
    List<FileInfo> files = new ArrayList<>();
    for (CheckpointManifest.Entry entry : manifest.files()) {
      MD5Hash md5 = entry.hasMd5() ? MD5Hash.newInstance(entry.md5()) : null;
      files.add(new FileInfo(dir.resolve(entry.path()), md5));
    }
    Path manifestFile = dir.resolve(CheckpointManifest.FILE_NAME);
    // Ratis's MD5FileUtil would map the file, and Windows cannot delete a file that is mapped.
    byte[] manifestMd5 = Hashes.md5().digest(Files.readAllBytes(manifestFile));
    files.add(new FileInfo(manifestFile, MD5Hash.newInstance(manifestMd5)));
    return new FileListSnapshotInfo(files, termIndex());
  }
}
