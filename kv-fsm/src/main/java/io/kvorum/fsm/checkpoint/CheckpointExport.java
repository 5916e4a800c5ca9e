// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.internal.codec.Hashes;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Copies a checkpoint out of a running replica, and gives a new replica its first checkpoint. A
 * copy has the layout of a checkpoint, one more file in it, and is verified with {@link
 * CheckpointCheck}.
 */
public final class CheckpointExport {

  private static final String UNFINISHED = "unfinished-";
  private static final String TABLE_SUFFIX = ".sst";
  private static final int BUFFER_BYTES = 1 << 20;

  /** The ratio of pause to work in a copy. The copy pauses because writes go on meanwhile. */
  private static final int PAUSES = 4;

  private CheckpointExport() {}

  /** The content of the file that a copy holds besides the checkpoint. */
  public interface Note {

    /** Written when the store's files are complete in the copy, in this directory. */
    byte[] about(Path database) throws IOException;

    /** Whether a copy of the same name, which is there already, is as good as the new copy. */
    default boolean keeps(Path existing) throws IOException {
      return true;
    }
  }

  /** A checkpoint that can be copied, on this host or another host. One thread at a time. */
  public interface Source extends AutoCloseable {

    /** The content of its manifest. */
    byte[] manifest() throws IOException;

    /** Reads a file that the manifest lists. */
    InputStream open(String path) throws IOException;

    /** The checkpoint's directory, if that is on this host. The caller changes nothing in it. */
    default Optional<Path> directory() {
      return Optional.empty();
    }

    /** Explains a failed read: throws if the checkpoint was deleted to free space on its disk. */
    default void checkHeld() throws IOException {}

    /** Releases the checkpoint, which may then be deleted. */
    @Override
    void close();
  }

  /** Retains the log after a checkpoint, until the hold is closed. */
  public interface Hold extends AutoCloseable {

    /** The log up to this index may be purged. To be called from time to time. */
    void reached(long index);

    @Override
    void close();
  }

  /**
   * A checkpoint of this host, which is released when the result is closed.
   *
   * @param beside opens a path that names no file of a checkpoint; empty for any other path
   * @param whenClosed releases the content of those paths
   */
  public static Source source(
      HeldCheckpoint held, Function<String, Optional<InputStream>> beside, Runnable whenClosed)
      throws IOException {
    CheckpointManifest manifest = CheckpointManifest.read(held.dir());
    return new Source() {
      @Override
      public byte[] manifest() {
        return manifest.encode();
      }

      @Override
      public InputStream open(String path) throws IOException {
        if (manifest.files().stream().noneMatch(file -> file.path().equals(path))) {
          return beside
              .apply(path)
              .orElseThrow(
                  () -> new InvalidArgumentException("the checkpoint has no file " + path));
        }
        try {
          return Files.newInputStream(held.dir().resolve(path));
        } catch (NoSuchFileException e) {
          checkHeld();
          throw e;
        }
      }

      @Override
      public void checkHeld() throws IOException {
        if (!held.isHeld()
            && manifest.files().stream()
                .anyMatch(file -> Files.notExists(held.dir().resolve(file.path())))) {
          throw new IOException(
              "could not copy the checkpoint: the node's disk is low on space, so the node has"
                  + " deleted the checkpoint "
                  + held.dir()
                  + "; free up disk space on that node, then try again");
        }
      }

      @Override
      public Optional<Path> directory() {
        return Optional.of(held.dir());
      }

      @Override
      public void close() {
        whenClosed.run();
        held.close();
      }
    };
  }

  /**
   * Copies a checkpoint into a folder, under the name that it has on its replica, durably on
   * return. A table file that the newest copy there has unchanged becomes a link to it. Each file
   * is compared with the checkpoint's hashes. When this throws, nothing with the name of a
   * checkpoint was added. The caller keeps other writers out of the folder.
   *
   * @param noteName name of the additional file
   * @param progress takes the size of each file that is done
   * @return the copy
   * @throws CancelledException when {@code cancel} says so
   */
  public static Path copy(
      Source source,
      Path folder,
      String noteName,
      Note note,
      Cancellation cancel,
      LongConsumer progress)
      throws IOException {
    CheckpointManifest manifest = decode(source.manifest());
    String name = Checkpoint.name(manifest.position());
    Path copy = folder.resolve(name);
    Path unfinished = folder.resolve(UNFINISHED + name);
    deleteUnfinished(folder);
    try {
      Map<String, Path> tables = newestTables(folder);
      Set<Path> directories = new TreeSet<>(Comparator.reverseOrder()); // the deepest first
      DurableFiles.createForGroup(unfinished);
      directories.add(unfinished);
      List<CheckpointManifest.Entry> files = new ArrayList<>();
      for (CheckpointManifest.Entry file : manifest.files()) {
        Path target = unfinished.resolve(file.path());
        Path parent = target.resolveSibling(".").normalize();
        Files.createDirectories(parent);
        directories.add(parent);
        Path same = tables.get(file.sha256());
        if (same == null || !isUnchanged(same, file, cancel) || !isLinked(same, target)) {
          copy(source, target, file, cancel);
        }
        files.add(file);
        progress.accept(file.size());
      }
      Path noteFile = unfinished.resolve(noteName);
      DurableFiles.write(noteFile, note.about(Checkpoint.storeDir(unfinished)));
      files.add(CheckpointManifest.entry(noteName, noteFile));
      files.sort(Comparator.comparing(CheckpointManifest.Entry::path));
      DurableFiles.write(
          unfinished.resolve(CheckpointManifest.FILE_NAME),
          new CheckpointManifest(manifest.position(), files).encode());
      for (Path directory : directories) {
        DurableFiles.sync(directory);
      }
      if (Files.exists(copy) && !note.keeps(copy)) {
        retire(copy);
      }
      if (!Files.exists(copy)) {
        DurableFiles.rename(unfinished, copy);
      }
      deleteUnfinished(folder);
      return copy;
    } catch (IOException | RuntimeException | Error e) {
      try {
        DurableFiles.deleteTree(unfinished);
      } catch (IOException left) {
        e.addSuppressed(left); // the next copy deletes it
      }
      throw e;
    }
  }

  private static CheckpointManifest decode(byte[] manifest) {
    return CheckpointManifest.decode(new String(manifest, StandardCharsets.UTF_8));
  }

  /** A file that a manifest lists, by its path below the checkpoint. */
  public record Listed(String path, long bytes, String sha256) {}

  /** The files of a checkpoint or of a copy, without the manifest. */
  public static List<Listed> listed(Path checkpoint) throws IOException {
    return listed(CheckpointManifest.read(checkpoint));
  }

  public static List<Listed> listed(Source checkpoint) throws IOException {
    return listed(decode(checkpoint.manifest()));
  }

  private static List<Listed> listed(CheckpointManifest manifest) {
    return manifest.files().stream()
        .map(file -> new Listed(file.path(), file.size(), file.sha256()))
        .toList();
  }

  /** Where a copy has its manifest. */
  public static Path manifest(Path copy) {
    return copy.resolve(CheckpointManifest.FILE_NAME);
  }

  /** The manifest for a copy of a checkpoint, with this content of the additional file. */
  public static byte[] manifestWith(Path checkpoint, String noteName, byte[] note)
      throws IOException {
    CheckpointManifest manifest = CheckpointManifest.read(checkpoint);
    List<CheckpointManifest.Entry> files = new ArrayList<>(manifest.files());
    files.removeIf(file -> file.path().equals(noteName));
    HexFormat hex = HexFormat.of();
    files.add(
        new CheckpointManifest.Entry(
            noteName,
            note.length,
            hex.formatHex(Hashes.sha256().digest(note)),
            hex.formatHex(Hashes.md5().digest(note))));
    files.sort(Comparator.comparing(CheckpointManifest.Entry::path));
    return new CheckpointManifest(manifest.position(), files).encode();
  }

  /** Takes a copy out of its folder, at once and durably; {@link #deleteUnfinished} deletes it. */
  public static void retire(Path copy) throws IOException {
    DurableFiles.rename(copy, copy.resolveSibling(UNFINISHED + "deletion-" + copy.getFileName()));
  }

  /** Deletes retired copies, and copies whose writers were stopped. No writer may be at work. */
  public static void deleteUnfinished(Path folder) throws IOException {
    for (Path each : DurableFiles.list(folder)) {
      if (each.getFileName().toString().matches(UNFINISHED + "(deletion-)?checkpoint-.*")) {
        DurableFiles.deleteTree(each);
      }
    }
  }

  /**
   * Writes the first checkpoint of a replica that has never run, from a store that was filled
   * without it. Its log goes on behind the store's position.
   *
   * @param stateMachineDir where Ratis expects the checkpoints of the group
   * @param tmpDir where Ratis collects the checkpoints that it receives
   */
  public static void begin(CheckpointableStore store, Path stateMachineDir, Path tmpDir)
      throws IOException {
    CheckpointStorage checkpoints = new CheckpointStorage();
    checkpoints.init(stateMachineDir, tmpDir);
    var _ = checkpoints.write(store);
  }

  /** The position that a copy holds, by its name; empty if that is no name of a copy. */
  public static Optional<LogPosition> position(Path copy) {
    return Checkpoint.positionOf(copy);
  }

  /** The additional file of a copy, compared with the manifest. */
  public static byte[] note(Path copy, String noteName) throws IOException {
    Path file = copy.resolve(noteName);
    if (!CheckpointManifest.read(copy).files().contains(CheckpointManifest.entry(noteName, file))) {
      throw new IOException(file + " is damaged: its SHA-256 does not match the manifest");
    }
    return Files.readAllBytes(file);
  }

  /** The files that a copy should have: its manifest, and those that the manifest lists. */
  public static List<Path> files(Path copy) throws IOException {
    List<Path> files = new ArrayList<>(List.of(manifest(copy)));
    CheckpointManifest.read(copy).files().forEach(file -> files.add(copy.resolve(file.path())));
    return files;
  }

  /**
   * The table files of the newest copy, by hash. Terms come first: a restored group goes back in
   * its indexes.
   */
  public static Map<String, Path> newestTables(Path folder) throws IOException {
    Optional<Path> newest =
        CheckpointCheck.checkpoints(folder).stream()
            .max(
                Comparator.comparing(
                    copy -> position(copy).orElseThrow(),
                    Comparator.comparingLong(LogPosition::term)
                        .thenComparingLong(LogPosition::index)));
    if (newest.isEmpty()) {
      return Map.of();
    }
    try {
      Map<String, Path> tables = new HashMap<>();
      for (CheckpointManifest.Entry file : CheckpointManifest.read(newest.get()).files()) {
        if (file.path().endsWith(TABLE_SUFFIX)) {
          tables.put(file.sha256(), newest.get().resolve(file.path()));
        }
      }
      return tables;
    } catch (IOException e) {
      return Map.of(); // a damaged copy shares nothing
    }
  }

  private static boolean isUnchanged(
      Path file, CheckpointManifest.Entry expected, Cancellation cancel) {
    MessageDigest sha256 = Hashes.sha256();
    try (InputStream in = Files.newInputStream(file)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        sha256.update(buffer, 0, n);
        check(cancel);
      }
    } catch (IOException e) {
      return false; // it is copied anew
    }
    return HexFormat.of().formatHex(sha256.digest()).equals(expected.sha256());
  }

  private static void check(Cancellation cancel) {
    if (cancel.isCancelled()) {
      throw new CancelledException("the checkpoint copy was cancelled");
    }
  }

  /* Not every file system has links; without links each copy holds all of its files. */
  private static boolean isLinked(Path existing, Path link) {
    try {
      Files.createLink(link, existing);
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  private static void copy(
      Source source, Path to, CheckpointManifest.Entry expected, Cancellation cancel)
      throws IOException {
    MessageDigest sha256 = Hashes.sha256();
    try (InputStream in = source.open(expected.path());
        FileChannel out =
            FileChannel.open(to, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      long begin = System.nanoTime();
      for (int n = in.readNBytes(buffer, 0, BUFFER_BYTES);
          n > 0;
          n = in.readNBytes(buffer, 0, BUFFER_BYTES)) {
        sha256.update(buffer, 0, n);
        for (ByteBuffer rest = ByteBuffer.wrap(buffer, 0, n); rest.hasRemaining(); ) {
          var _ = out.write(rest);
        }
        out.force(false); // little by little: the log's own fsyncs wait behind this one
        check(cancel);
        LockSupport.parkNanos(PAUSES * (System.nanoTime() - begin));
        begin = System.nanoTime();
      }
    }
    if (!HexFormat.of().formatHex(sha256.digest()).equals(expected.sha256())) {
      throw new IOException(
          expected.path()
              + " of the checkpoint is damaged: its SHA-256 does not match the manifest");
    }
    DurableFiles.sync(to);
  }
}
