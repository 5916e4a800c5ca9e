// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.InvalidArgumentException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The key of an object, or a prefix of keys that ends before a slash. */
record BucketPath(BucketFileSystem bucket, boolean isAbsolute, List<String> names) implements Path {

  static BucketPath parse(BucketFileSystem bucket, String text) {
    List<String> names = Arrays.stream(text.split("/")).filter(name -> !name.isEmpty()).toList();
    if (names.contains("..")) {
      throw new InvalidArgumentException("a path in a bucket must not contain \"..\"");
    }
    return new BucketPath(
        bucket, text.startsWith("/"), names.stream().filter(name -> !name.equals(".")).toList());
  }

  static BucketPath of(Path path) {
    if (path instanceof BucketPath own) {
      return own;
    }
    throw new ProviderMismatchException(path + " is not in a bucket");
  }

  String key() {
    return String.join("/", names);
  }

  /** The beginning of all keys below this directory. */
  String prefix() {
    return names.isEmpty() ? "" : key() + "/";
  }

  @Override
  public BucketFileSystem getFileSystem() {
    return bucket;
  }

  @Override
  public @Nullable Path getRoot() {
    return isAbsolute ? new BucketPath(bucket, true, List.of()) : null;
  }

  @Override
  public @Nullable Path getFileName() {
    return names.isEmpty() ? null : getName(names.size() - 1);
  }

  @Override
  public @Nullable Path getParent() {
    return names.size() <= (isAbsolute ? 0 : 1)
        ? null
        : new BucketPath(bucket, isAbsolute, names.subList(0, names.size() - 1));
  }

  @Override
  public int getNameCount() {
    return names.size();
  }

  @Override
  public Path getName(int index) {
    return subpath(index, index + 1);
  }

  @Override
  public Path subpath(int begin, int end) {
    return new BucketPath(bucket, false, names.subList(begin, end));
  }

  @Override
  public boolean startsWith(Path other) {
    return other instanceof BucketPath start
        && start.bucket.equals(bucket)
        && start.isAbsolute == isAbsolute
        && prefix().startsWith(start.prefix());
  }

  @Override
  public boolean endsWith(Path other) {
    return other instanceof BucketPath end
        && end.bucket.equals(bucket)
        && (end.isAbsolute ? equals(end) : ("/" + key()).endsWith("/" + end.key()));
  }

  @Override
  public Path normalize() {
    return this;
  }

  @Override
  public Path resolve(Path other) {
    BucketPath below = of(other);
    return below.isAbsolute
        ? below
        : new BucketPath(
            bucket, isAbsolute, Stream.concat(names.stream(), below.names.stream()).toList());
  }

  @Override
  public Path relativize(Path other) {
    if (!other.startsWith(this)) {
      throw new InvalidArgumentException("the path " + other + " is not inside " + this);
    }
    return other.subpath(names.size(), other.getNameCount());
  }

  @Override
  public URI toUri() {
    try {
      return new URI("s3", bucket.name(), "/" + key(), null, null);
    } catch (URISyntaxException e) {
      throw new IllegalStateException("the bucket name does not form a valid URI", e);
    }
  }

  @Override
  public Path toAbsolutePath() {
    return new BucketPath(bucket, true, names);
  }

  @Override
  public Path toRealPath(LinkOption... options) {
    return toAbsolutePath();
  }

  @Override
  public WatchKey register(
      WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
    throw BucketProvider.unsupported();
  }

  @Override
  public int compareTo(Path other) {
    return toString().compareTo(other.toString());
  }

  @Override
  public String toString() {
    return isAbsolute ? "s3://" + bucket.name() + "/" + key() : key();
  }
}
