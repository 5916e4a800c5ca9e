// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.backup;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.InputText;
import io.kvorum.cli.text.Progress;
import io.kvorum.raft.internal.tools.StageMeter;
import io.kvorum.s3.S3Folder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of each command that takes {@code s3://BUCKET/PREFIX} in place of a folder. */
public final class BucketOptions {

  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description = "the server of an s3:// folder (default: AWS_ENDPOINT_URL, or Amazon's)")
  private @Nullable String endpoint;

  @Option(
      names = "--s3-region",
      paramLabel = "NAME",
      description = "the region of its bucket (default: AWS_REGION, or as the AWS SDK finds it)")
  private @Nullable String region;

  @Option(
      names = "--s3-access-key",
      paramLabel = "ID",
      description = "its access key (default: AWS_ACCESS_KEY_ID, or as the AWS SDK finds it)")
  private @Nullable String accessKey;

  @Option(
      names = "--s3-secret-key-file",
      paramLabel = "FILE",
      description = "a file with the secret key that belongs to --s3-access-key")
  private @Nullable Path secretKeyFile;

  @Option(
      names = "--s3-ca",
      paramLabel = "FILE",
      description = "a PEM file with the private certificate authorities of its server")
  private @Nullable Path ca;

  @Option(
      names = "--s3-encryption-key",
      paramLabel = "KEY",
      description = "the KMS key with which the server encrypts new objects, or AES256")
  private @Nullable String encryptionKey;

  /**
   * Gives a command the folder that the user has typed, shows its progress there, and returns its
   * exit code.
   */
  public int in(String folder, ToIntFunction<Path> command) {
    return StageMeter.observe(Progress::new, () -> run(folder, command));
  }

  private int run(String folder, ToIntFunction<Path> command) {
    if (!isBucket(folder)) {
      if (Stream.of(endpoint, region, accessKey, secretKeyFile, ca, encryptionKey)
          .anyMatch(Objects::nonNull)) {
        throw new InvalidInputException(
            "the --s3-* options apply only to a folder of the form s3://BUCKET/PREFIX");
      }
      return command.applyAsInt(onDisk(folder));
    }
    try (S3Folder bucket = InvalidInputException.ifRefused(() -> open(folder))) {
      return command.applyAsInt(bucket.path());
    }
  }

  /** A folder as it is typed in any working directory. */
  public static String absolute(String folder) {
    return isBucket(folder) ? folder : onDisk(folder).toAbsolutePath().toString();
  }

  private static boolean isBucket(String folder) {
    return folder.regionMatches(true, 0, "s3:", 0, 3);
  }

  private static Path onDisk(String folder) {
    try {
      return Path.of(folder);
    } catch (InvalidPathException e) {
      throw new InvalidInputException(String.valueOf(e.getMessage()));
    }
  }

  private S3Folder open(String url) {
    if ((accessKey == null) != (secretKeyFile == null)) {
      throw new InvalidInputException(
          "--s3-access-key and --s3-secret-key-file must be given together");
    }
    S3Folder.Builder builder = S3Folder.builder(url);
    Optional.ofNullable(endpoint).ifPresent(builder::endpoint);
    Optional.ofNullable(region).ifPresent(builder::region);
    Optional.ofNullable(ca).ifPresent(builder::ca);
    Optional.ofNullable(encryptionKey).ifPresent(builder::encryptionKey);
    if (accessKey != null && secretKeyFile != null) {
      try (InputStream in = Files.newInputStream(secretKeyFile)) {
        builder.keys(accessKey, InputText.open(in, null).readAllAsString());
      } catch (IOException e) {
        // Without the name of the file: the key itself may have been typed there.
        throw new InvalidInputException("the file given with --s3-secret-key-file cannot be read");
      }
    }
    return builder.open();
  }
}
