// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.Cancellation;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.backup.storage.BackupListing.Mark;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Folders of backups in one bucket. A directory exists while there are objects below it.
 * Thread-safe.
 */
final class BucketFileSystem extends FileSystem implements ObjectStorage {

  private final Bucket bucket;
  private final Duration commitInterval;
  private final Scheduler scheduler;
  private final Set<BucketLease> leases = ConcurrentHashMap.newKeySet();
  private final Map<String, String> formerHolders = new ConcurrentHashMap<>();
  private final BucketWrites writes;
  private final BucketPath folder;

  private volatile boolean hasConditions;

  BucketFileSystem(Bucket bucket, String prefix, Duration commitInterval, Scheduler scheduler) {
    this.bucket = bucket;
    this.commitInterval = commitInterval;
    this.scheduler = scheduler;
    this.writes = new BucketWrites(bucket, leases);
    this.folder = BucketPath.parse(this, "/" + prefix);
  }

  /** The folder that the user has named. The keys may have no rights outside it. */
  BucketPath folder() {
    return folder;
  }

  @Override
  public Duration commitInterval() {
    return commitInterval;
  }

  String name() {
    return bucket.name();
  }

  private static String key(Path path) {
    return BucketPath.of(path).key();
  }

  private static String prefix(Path path) {
    return BucketPath.of(path).prefix();
  }

  InputStream open(Path file) throws IOException {
    return bucket.get(key(file)).orElseThrow(() -> new NoSuchFileException(file.toString()));
  }

  BasicFileAttributes attributes(Path path) throws IOException {
    Optional<Attributes> found;
    if (folder.startsWith(path)) {
      // The folder's own key lies outside it. That key matters only if it names a backup stream.
      found = asDirectory(path).or(() -> unlessDenied(() -> asFile(path)));
    } else {
      // Some servers answer for a directory as for an empty object.
      Optional<Attributes> file = asFile(path);
      found = file.filter(object -> object.size() > 0).or(() -> asDirectory(path)).or(() -> file);
    }
    return found.orElseThrow(() -> new NoSuchFileException(path.toString()));
  }

  private Optional<Attributes> asDirectory(Path path) {
    return bucket.first(prefix(path)).map(below -> new Attributes(true, 0, below.lastModified()));
  }

  private Optional<Attributes> asFile(Path path) {
    return key(path).isEmpty()
        ? Optional.empty()
        : bucket.head(key(path)).map(head -> new Attributes(false, head.bytes(), head.modified()));
  }

  @Override
  public byte[] read(Path file) throws IOException {
    return bucket
        .outages()
        .waitOut(() -> bucket.readSmall(key(file)))
        .orElseThrow(() -> new NoSuchFileException(file.toString()))
        .content();
  }

  @Override
  public Reader reader() {
    return new ReadAhead(bucket, scheduler);
  }

  /** The files and directories in a directory, without unfinished backups. */
  List<Path> entries(Path directory) {
    Set<Path> all = new LinkedHashSet<>();
    for (String key : bucket.children(prefix(directory))) {
      // With versioning, some servers still list a prefix whose objects are all deleted.
      if (!key.endsWith("/") || bucket.first(key).isPresent()) {
        all.add(path(key));
      }
    }
    all.remove(directory);
    return all.stream().filter(entry -> !BackupListing.isUnfinished(entry, all)).toList();
  }

  private Path path(String key) {
    return getPath("/" + key);
  }

  @Override
  public void names(Path directory, String start, NameVisitor visitor) throws IOException {
    String above = prefix(directory);
    bucket.children(
        above + start, key -> visitor.visit(key.substring(above.length()).replace("/", "")));
  }

  @Override
  public List<Path> files(Path directory, String infix) {
    List<Path> files = new ArrayList<>();
    bucket.keys(
        prefix(directory),
        key -> {
          if (key.contains(infix) && !key.endsWith("/")) {
            files.add(path(key));
          }
        });
    return files;
  }

  @Override
  public Lock lock(Path directory) throws IOException {
    BucketLease lease =
        new BucketLease(bucket, BucketPath.of(directory), scheduler, leases, formerHolders);
    try {
      return bucket
          .outages()
          .waitOut(() -> {
            if (!leases.contains(lease)) {
              lease.take();
            }
            if (!hasConditions) {
              lease.checkConditions();
              hasConditions = true;
            }
            return lease;
          });
    } catch (IOException | RuntimeException e) {
      lease.close();
      throw e;
    }
  }

  @Override
  public void create(Path directory) {}

  @Override
  public void sync(Path path) {}

  @Override
  public boolean add(Path file, byte[] content) throws IOException {
    return writes.add(key(file), content);
  }

  @Override
  public void replace(Path file, byte[] content) throws IOException {
    writes.replace(key(file), content);
  }

  @Override
  public void upload(Path local, Path file, String sha256, Cancellation cancel) throws IOException {
    writes.upload(local, key(file), sha256, cancel);
  }

  /* The server has compared the content with its MD5, and a later write drops the SHA-256. */
  private Optional<Bucket.Head> intact(Path file, long bytes, String sha256) {
    return unlessDenied(() -> bucket.head(key(file)))
        .filter(head -> head.bytes() == bytes && sha256.equals(head.sha256()));
  }

  private static <T, E extends Exception> Optional<T> unlessDenied(
      Outages.Step<Optional<T>, E> request) throws E {
    try {
      return request.run();
    } catch (UnavailableException e) {
      if (!ObjectStorage.isDenied(e)) {
        throw e;
      }
      return Optional.empty();
    }
  }

  @Override
  public boolean holds(Path file, long bytes, String sha256) {
    return intact(file, bytes, sha256).isPresent();
  }

  @Override
  public boolean share(Path file, Path copy, long bytes, String sha256) throws IOException {
    Optional<Bucket.Head> source = intact(file, bytes, sha256);
    return source.isPresent() && writes.copy(key(file), source.get(), key(copy));
  }

  /* Some servers have real directories, and list an empty one until it is deleted too. */
  @Override
  public void delete(Path path) throws IOException {
    List<String> objects = new ArrayList<>();
    List<String> children = bucket.children(prefix(path));
    for (String key : children) {
      if (key.endsWith("/") && !path(key).equals(path)) {
        delete(path(key));
      } else {
        objects.add(key);
      }
    }
    writes.delete(objects);
    // With versioning, deleting a missing key adds a delete marker.
    if (!children.isEmpty() || bucket.head(key(path)).isPresent()) {
      writes.delete(key(path));
    }
  }

  @Override
  public void deleteFiles(List<Path> files) throws IOException {
    writes.delete(files.stream().map(BucketFileSystem::key).toList());
  }

  @Override
  public void retire(Path backup) throws IOException {
    var _ = tryDeleting(backup); // or the backup would be hidden, and stay
    replace(Mark.UNFINISHED.of(backup), new byte[0]);
  }

  /* No object has this name. Below the backup, its delete marker could be listed as a backup. */
  private Path tryDeleting(Path backup) throws IOException {
    Path nothing = backup.resolveSibling("NOTHING");
    writes.delete(key(nothing));
    return nothing;
  }

  @Override
  public boolean mayDelete(Path backup) throws IOException {
    return unlessDenied(() -> Optional.of(tryDeleting(backup))).isPresent();
  }

  @Override
  public void begin(Path backup, boolean mayDelete) throws IOException {
    replace((mayDelete ? Mark.UNFINISHED : Mark.BEGUN).of(backup), new byte[0]);
  }

  @Override
  public void publish(Path backup) throws IOException {
    List<Path> beside =
        bucket.children(prefix(Objects.requireNonNull(backup.getParent()))).stream()
            .map(this::path)
            .toList();
    if (beside.contains(Mark.BEGUN.of(backup))) {
      replace(Mark.FINISHED.of(backup), new byte[0]);
    }
    if (beside.contains(Mark.UNFINISHED.of(backup))) {
      writes.delete(key(Mark.UNFINISHED.of(backup)));
    }
  }

  @Override
  public Path getPath(String first, String... more) {
    return BucketPath.parse(this, more.length == 0 ? first : first + "/" + String.join("/", more));
  }

  @Override
  public FileSystemProvider provider() {
    return BucketProvider.INSTANCE;
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    return List.of(getPath("/"));
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    return List.of();
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Set.of("basic");
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    throw BucketProvider.unsupported();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw BucketProvider.unsupported();
  }

  @Override
  public WatchService newWatchService() {
    throw BucketProvider.unsupported();
  }

  @Override
  public boolean isReadOnly() {
    return true;
  }

  @Override
  public boolean isOpen() {
    return !bucket.isClosed();
  }

  @Override
  public void close() {
    bucket.close(); // first: a writer that is still at work must not go on without its lease
    leases.forEach(BucketLease::close);
  }

  private record Attributes(boolean isDirectory, long size, Instant modified)
      implements BasicFileAttributes {

    @Override
    public boolean isRegularFile() {
      return !isDirectory;
    }

    @Override
    public FileTime lastModifiedTime() {
      return FileTime.from(modified);
    }

    @Override
    public FileTime lastAccessTime() {
      return lastModifiedTime();
    }

    @Override
    public FileTime creationTime() {
      return lastModifiedTime();
    }

    @Override
    public boolean isSymbolicLink() {
      return false;
    }

    @Override
    public boolean isOther() {
      return false;
    }

    @Override
    public @Nullable Object fileKey() {
      return null;
    }
  }
}
