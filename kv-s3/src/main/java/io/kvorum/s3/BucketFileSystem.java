// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.backup.ObjectStorage;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Folders of backups in one bucket. A directory exists while there are objects below it.
 * Thread-safe.
 *
 * <p>Invariant: a write first learns the ETag of its object, then checks the leases, and is then
 * conditional on that ETag. A successor writes only after the check. So however long a request is
 * delayed, it replaces nothing that a successor has written.
 */
final class BucketFileSystem extends FileSystem implements ObjectStorage {

  private static final String UNFINISHED = "unfinished-";
  private static final String BACKUP = "checkpoint-";

  /** An append sends the whole object again. A file is full once it has cost this much. */
  private static final long SENT_BYTES = 4 << 20;

  private final Bucket bucket;

  private final Scheduler scheduler;
  private final Set<BucketLease> leases = ConcurrentHashMap.newKeySet();

  private volatile boolean hasConditions;

  BucketFileSystem(Bucket bucket, Scheduler scheduler) {
    this.bucket = bucket;

    this.scheduler = scheduler;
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
    Optional<Bucket.Head> file = key(path).isEmpty() ? Optional.empty() : bucket.head(key(path));
    if (file.filter(head -> head.bytes() > 0).isPresent()) {
      return new Attributes(false, file.get().bytes(), file.get().modified());
    }
    // Some servers answer for a directory as for an empty object.
    return bucket
        .first(prefix(path))
        .map(below -> new Attributes(true, 0, below.lastModified()))
        .or(() -> file.map(head -> new Attributes(false, 0, head.modified())))
        .orElseThrow(() -> new NoSuchFileException(path.toString()));
  }

  /** The files and directories in a directory, without unfinished backups. */
  List<Path> entries(Path directory) {
    Set<Path> all = new LinkedHashSet<>(paths(bucket.children(prefix(directory))));
    all.remove(directory);
    return all.stream().filter(entry -> !all.contains(marker(entry))).toList();
  }

  @Override
  public List<Path> files(Path directory) {
    return paths(bucket.keys(prefix(directory)));
  }

  private List<Path> paths(List<String> keys) {
    return keys.stream().map(key -> getPath("/" + key)).toList();
  }

  private static Path marker(Path backup) {
    return backup.resolveSibling(UNFINISHED + backup.getFileName());
  }

  @Override
  public Lock lock(Path directory) throws IOException {
    BucketLease lease = new BucketLease(bucket, BucketPath.of(directory), scheduler, leases);
    lease.take();
    try {
      if (!hasConditions) {
        lease.checkConditions();
        hasConditions = true;
      }
      return lease;
    } catch (RuntimeException e) {
      lease.close();
      throw e;
    }
  }

  private void checkLeases() throws IOException {
    for (BucketLease lease : leases) {
      lease.check();
    }
  }

  @Override
  public void create(Path directory) {}

  @Override
  public void sync(Path path) {}

  private @Nullable String etag(Path file) {
    return bucket.head(key(file)).map(Bucket.Head::etag).orElse(null);
  }

  /* Returns the new ETag. */
  private String write(Path file, RequestBody body, Digests digests, @Nullable String etag)
      throws IOException {
    checkLeases();
    Optional<String> written = bucket.put(key(file), body, digests, etag);
    if (written.isPresent()) {
      return written.get();
    }
    return bucket
        .head(key(file)) // an earlier attempt may have lost only its answer
        .filter(head -> digests.sha256().equals(head.sha256()))
        .orElseThrow(() -> new IOException(file + " was changed or deleted by another writer"))
        .etag();
  }

  @Override
  public void replace(Path file, byte[] content) throws IOException {
    String unused = write(file, RequestBody.fromBytes(content), Digests.of(content), etag(file));
  }

  @Override
  public void upload(Path local, Path file, String sha256, Cancellation cancel) throws IOException {
    try {
      Digests digests;
      try (InputStream in = cancellable(local, cancel)) {
        digests = Digests.of(in);
      }
      if (!digests.sha256().equals(sha256)) {
        throw new IOException(local + " is damaged: its SHA-256 is not that of the manifest");
      }
      List<InputStream> opened = new ArrayList<>(); // one for each attempt and signature
      try {
        RequestBody body =
            RequestBody.fromContentProvider(
                () -> {
                  opened.add(cancellable(local, cancel));
                  return opened.get(opened.size() - 1);
                },
                Files.size(local),
                "application/octet-stream");
        String unused = write(file, body, digests, etag(file));
      } finally {
        for (InputStream in : opened) {
          in.close();
        }
      }
    } catch (UncheckedIOException e) {
      throw Objects.requireNonNull(e.getCause());
    }
  }

  private static InputStream cancellable(Path local, Cancellation cancel) {
    try {
      return new FilterInputStream(Files.newInputStream(local)) {
        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
          if (cancel.isCancelled()) {
            throw new CancelledException("a backup was broken off");
          }
          return in.read(target, offset, length);
        }
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Appender append(Path file, long keptBytes) throws IOException {
    if (keptBytes == 0) {
      return new ObjectEnd(file, new byte[0], etag(file));
    }
    try (Bucket.Download in =
        bucket.get(key(file)).orElseThrow(() -> new NoSuchFileException(file.toString()))) {
      return new ObjectEnd(file, in.readNBytes(Math.toIntExact(keptBytes)), in.etag());
    }
  }

  /* The server has compared the content with its MD5, and a later write drops the SHA-256. */
  private Optional<Bucket.Head> intact(Path file, long bytes, String sha256) {
    return bucket
        .head(key(file))
        .filter(head -> head.bytes() == bytes && sha256.equals(head.sha256()));
  }

  @Override
  public boolean holds(Path file, long bytes, String sha256) {
    return intact(file, bytes, sha256).isPresent();
  }

  @Override
  public boolean share(Path file, Path copy, long bytes, String sha256) throws IOException {
    try {
      Optional<Bucket.Head> source = intact(file, bytes, sha256);
      checkLeases();
      return source.isPresent() && bucket.copy(key(file), source.get(), key(copy));
    } catch (UnavailableException e) {
      if (!ObjectStorage.isDenied(e)) {
        throw e;
      }
      return false;
    }
  }

  /* Some servers have real directories, and list an empty one until it is deleted too. */
  @Override
  public void delete(Path path) throws IOException {
    for (String key : bucket.children(prefix(path))) {
      if (key.endsWith("/") && !getPath("/" + key).equals(path)) {
        delete(getPath("/" + key));
      } else {
        deleteObject(key);
      }
    }
    deleteObject(key(path));
  }

  private void deleteObject(String key) throws IOException {
    checkLeases();
    bucket.delete(key);
  }

  @Override
  public void retire(Path backup) throws IOException {
    replace(marker(backup), new byte[0]);
  }

  @Override
  public void publish(Path backup) throws IOException {
    deleteObject(key(marker(backup)));
  }

  @Override
  public void deleteUnfinished(Path folder) throws IOException {
    String markers = prefix(folder) + UNFINISHED;
    for (String marker : bucket.children(markers + BACKUP)) {
      if (!marker.endsWith("/")) {
        delete(folder.resolve(marker.substring(markers.length())));
        deleteObject(marker);
      }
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

  private final class ObjectEnd implements Appender {

    private final Path file;
    private final ByteArrayOutputStream content = new ByteArrayOutputStream();
    private @Nullable String etag;
    private long syncedBytes = -1;
    private long sentBytes;

    ObjectEnd(Path file, byte[] kept, @Nullable String etag) {
      this.file = file;
      this.etag = etag;
      content.writeBytes(kept);
    }

    @Override
    public void add(ByteBuffer... buffers) throws IOException {
      for (ByteBuffer buffer : buffers) {
        int unused = Channels.newChannel(content).write(buffer);
      }
    }

    @Override
    public void sync() throws IOException {
      if (content.size() != syncedBytes) {
        byte[] all = content.toByteArray();
        etag = write(file, RequestBody.fromBytes(all), Digests.of(all), etag);
        syncedBytes = all.length;
        sentBytes += all.length;
      }
    }

    @Override
    public boolean isFull() {
      return sentBytes + content.size() >= SENT_BYTES;
    }

    @Override
    public boolean isInPlace() {
      return Objects.equals(etag, etag(file));
    }

    @Override
    public void close() {}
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
