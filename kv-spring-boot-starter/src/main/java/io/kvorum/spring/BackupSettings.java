// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static io.kvorum.spring.KvorumProperties.set;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.KvNode;
import io.kvorum.s3.S3Folder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/** The properties {@code kvorum.backup.*}. They are checked before the node starts. */
final class BackupSettings implements AutoCloseable {

  private static final List<String> OF_BUCKET =
      List.of(
          "backup.s3.endpoint",
          "backup.s3.region",
          "backup.s3.access-key",
          "backup.s3.secret-key",
          "backup.s3.ca",
          "backup.s3.encryption-key",
          "backup.s3.commit-interval");
  private static final List<String> OF_ANY_FOLDER =
      List.of("backup.every", "backup.prune.keep", "backup.prune.older-than");

  private final Duration every;
  private final @Nullable Integer keep;
  private final @Nullable Duration olderThan;
  private final @Nullable Folder folder;

  private record Folder(Path path, Runnable close) {}

  BackupSettings(PropertyValues values) {
    every = Objects.requireNonNullElse(values.duration("backup.every"), Duration.ofDays(1));
    keep = values.of("backup.prune.keep", Integer.class, "whole numbers from 1");
    olderThan = values.duration("backup.prune.older-than");
    if (every.compareTo(Duration.ofMinutes(1)) < 0) {
      throw refused("backup.every", "must be at least a minute");
    } else if (keep != null && keep < 1) {
      throw refused("backup.prune.keep", "must be 1 or more");
    } else if (olderThan != null && olderThan.isNegative()) {
      throw refused("backup.prune.older-than", "must not be negative");
    }
    folder = open(values);
  }

  private static @Nullable Folder open(PropertyValues values) {
    String name = confidential(values, "backup.folder");
    if (name != null && name.regionMatches(true, 0, "s3:", 0, 3)) {
      if (!ClassUtils.isPresent("io.kvorum.s3.S3Folder", BackupSettings.class.getClassLoader())) {
        throw refused("backup.folder", "names a bucket; add the dependency io.kvorum:kv-s3");
      }
      return InBucket.open(name, values);
    }
    refuseAny(values, OF_BUCKET, "needs kvorum.backup.folder=s3://BUCKET/PREFIX");
    if (name == null) {
      refuseAny(values, OF_ANY_FOLDER, "needs kvorum.backup.folder");
      return null;
    } else if (name.contains("://") && !name.startsWith("file:")) {
      throw refused("backup.folder", "is neither a path nor s3://BUCKET/PREFIX");
    }
    return new Folder(Path.of(Objects.requireNonNull(values.path("backup.folder"))), () -> {});
  }

  private static void refuseAny(PropertyValues values, List<String> names, String why) {
    for (String name : names) {
      if (confidential(values, name) != null) {
        throw refused(name, why);
      }
    }
  }

  /* Null if it is blank. A refusal does not quote the value, which may hold a key. */
  private static @Nullable String confidential(PropertyValues values, String name) {
    try {
      String text = values.text(name);
      return text == null || text.isBlank() ? null : text.strip();
    } catch (InvalidArgumentException e) {
      throw refused(name, "has a placeholder without a value");
    }
  }

  private static InvalidArgumentException refused(String name, String why) {
    return new InvalidArgumentException(PropertyNames.full(name) + " " + why);
  }

  /** Keeps an empty node from founding a cluster while the folder holds backups. */
  void describe(KvNode.Builder builder) {
    if (folder != null) {
      builder.checkBackupsBeforeFounding(folder.path());
    }
  }

  /** Lets the node take part in the backups, if a folder is set. */
  void start(KvNode node) {
    if (folder != null) {
      var _ = // it ends with the node
          keep == null && olderThan == null
              ? node.keepClusterBackups(folder.path(), every)
              : node.keepClusterBackups(
                  folder.path(),
                  every,
                  Objects.requireNonNullElse(keep, 1),
                  Objects.requireNonNullElse(olderThan, Duration.ZERO));
    }
  }

  /** Call it after the node has closed. */
  @Override
  public void close() {
    if (folder != null) {
      folder.close().run();
    }
  }

  /** Loaded only where the service has kv-s3. */
  private static final class InBucket {

    static Folder open(String url, PropertyValues values) {
      String accessKey = confidential(values, "backup.s3.access-key");
      String secretKey = confidential(values, "backup.s3.secret-key");
      if ((accessKey == null) != (secretKey == null)) {
        throw refused(
            "backup.s3.access-key", "and kvorum.backup.s3.secret-key must be set together");
      }
      String endpoint = confidential(values, "backup.s3.endpoint");
      String region = confidential(values, "backup.s3.region");
      String ca = values.path("backup.s3.ca");
      String encryptionKey = confidential(values, "backup.s3.encryption-key");
      Duration commitInterval = values.duration("backup.s3.commit-interval");
      try {
        S3Folder.Builder builder = S3Folder.builder(url);
        set(endpoint, builder::endpoint);
        set(region, builder::region);
        set(ca, file -> builder.ca(Path.of(file)));
        set(encryptionKey, builder::encryptionKey);
        set(commitInterval, builder::commitInterval);
        if (accessKey != null && secretKey != null) {
          builder.keys(accessKey, secretKey);
        }
        S3Folder bucket = builder.open();
        return new Folder(bucket.path(), bucket::close);
      } catch (InvalidArgumentException e) {
        throw new InvalidArgumentException("kvorum.backup: " + e.getMessage());
      }
    }
  }
}
