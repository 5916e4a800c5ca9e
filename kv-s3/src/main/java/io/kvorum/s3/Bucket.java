// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.CancelledException;
import io.kvorum.api.DiskError;
import io.kvorum.api.UnavailableException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * The requests to one bucket. Each has a time limit, and throws {@link UnavailableException} if it
 * fails. That exception repeats no text of the server, which may quote the access key. Thread-safe.
 */
final class Bucket implements AutoCloseable {

  /** For each attempt of a request that carries no content. */
  static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final long SLOWEST_BYTES_PER_SECOND = 128 << 10;
  private static final String SHA256 = "sha256";

  private final S3Client client;
  private final String name;
  private volatile boolean isClosed;

  Bucket(S3Client client, String name) {
    this.client = client;
    this.name = name;
  }

  /**
   * What the server says about an object.
   *
   * @param sha256 null if Kvorum has not written the object
   */
  record Head(String etag, long bytes, Instant modified, @Nullable String sha256) {}

  String name() {
    return name;
  }

  /** Empty if there is no such object, or no such bucket. */
  Optional<Head> head(String key) {
    return request("read", key, () -> client.headObject(head -> head.bucket(name).key(key)))
        .map(Bucket::head);
  }

  private static Head head(HeadObjectResponse found) {
    String sha256 =
        found.metadata().entrySet().stream()
            .filter(entry -> entry.getKey().equalsIgnoreCase(SHA256))
            .map(Map.Entry::getValue)
            .findFirst()
            .orElse(null);
    return new Head(found.eTag(), found.contentLength(), found.lastModified(), sha256);
  }

  /** Empty if there is no such object. */
  Optional<Download> get(String key) {
    return request("read", key, () -> client.getObject(get -> get.bucket(name).key(key)))
        .map(in -> new Download(key, in));
  }

  /** Any one object whose key begins with the prefix. */
  Optional<S3Object> first(String prefix) {
    return page(listing(prefix).maxKeys(1)).contents().stream().findFirst();
  }

  /** The keys that begin with a prefix. */
  List<String> keys(String prefix) {
    return list(listing(prefix));
  }

  /** As {@link #keys}, but each key only up to its next slash, with that slash. */
  List<String> children(String prefix) {
    return list(listing(prefix).delimiter("/"));
  }

  private ListObjectsV2Request.Builder listing(String prefix) {
    return ListObjectsV2Request.builder().bucket(name).prefix(prefix);
  }

  private List<String> list(ListObjectsV2Request.Builder listing) {
    List<String> keys = new ArrayList<>();
    while (true) {
      ListObjectsV2Response page = page(listing);
      page.contents().forEach(object -> keys.add(object.key()));
      page.commonPrefixes().forEach(common -> keys.add(common.prefix()));
      if (!Boolean.TRUE.equals(page.isTruncated())) {
        return keys;
      }
      listing.continuationToken(Objects.requireNonNull(page.nextContinuationToken()));
    }
  }

  private ListObjectsV2Response page(ListObjectsV2Request.Builder listing) {
    ListObjectsV2Request request = listing.build();
    return request("listed", request.prefix(), () -> client.listObjectsV2(request))
        .orElseThrow(() -> failed("listed", request.prefix(), "the server has no such list", null));
  }

  /**
   * Writes an object if it is unchanged.
   *
   * @param etag of the object that is replaced; null if there must be none
   * @return the new ETag; empty if the condition does not hold
   */
  Optional<String> put(String key, RequestBody body, Digests digests, @Nullable String etag) {
    long bytes = body.optionalContentLength().orElseThrow();
    return request(
        "written",
        key,
        () ->
            client
                .putObject(
                    put ->
                        put.bucket(name)
                            .key(key)
                            .ifMatch(etag)
                            .ifNoneMatch(etag == null ? "*" : null)
                            .contentMD5(digests.md5())
                            .metadata(Map.of(SHA256, digests.sha256()))
                            .overrideConfiguration(timeFor(bytes)),
                    body)
                .eTag());
  }

  Optional<String> put(String key, byte[] content, @Nullable String etag) {
    return put(key, RequestBody.fromBytes(content), Digests.of(content), etag);
  }

  /** Lets the server copy an object to a new key; false if either has changed meanwhile. */
  boolean copy(String from, Head source, String to) {
    return request(
            "written",
            to,
            () ->
                client.copyObject(
                    copy ->
                        copy.sourceBucket(name)
                            .sourceKey(from)
                            .copySourceIfMatch(source.etag())
                            .destinationBucket(name)
                            .destinationKey(to)
                            .ifNoneMatch("*")
                            .overrideConfiguration(timeFor(source.bytes()))))
        .isPresent();
  }

  void delete(String key) {
    Optional<?> unused =
        request("deleted", key, () -> client.deleteObject(delete -> delete.bucket(name).key(key)));
  }

  private static Consumer<AwsRequestOverrideConfiguration.Builder> timeFor(long bytes) {
    return request ->
        request.apiCallAttemptTimeout(TIMEOUT.plusSeconds(bytes / SLOWEST_BYTES_PER_SECOND));
  }

  /* Empty if the object is missing, or a condition on it does not hold. */
  private <T> Optional<T> request(String done, String key, Supplier<T> request) {
    if (isClosed) {
      throw failed(done, key, "its S3Folder is closed", null);
    }
    try {
      return Optional.of(request.get());
    } catch (S3Exception e) {
      String code = e.awsErrorDetails() == null ? null : e.awsErrorDetails().errorCode();
      if ("NoSuchBucket".equals(code)) {
        throw failed(done, key, "there is no such bucket", null);
      } else if (e.statusCode() == 404
          || e.statusCode() == 412
          || "ConditionalRequestConflict".equals(code)) {
        return Optional.empty();
      }
      throw failed(
          done,
          key,
          "the server answers "
              + e.statusCode()
              + (code != null && code.matches("[A-Za-z]{1,64}") ? " " + code : "")
              + (e.statusCode() == 403 ? "; check the keys, their rights and the region" : ""),
          e.statusCode() == 403 || "KMS.DisabledException".equals(code)
              ? new AccessDeniedException(key)
              : null);
    } catch (SdkException e) {
      Throwable root = e;
      while (root.getCause() != null && !(root instanceof CancelledException)) {
        root = root.getCause();
      }
      throw root instanceof CancelledException cancelled
          ? cancelled
          : failed(done, key, DiskError.reason(root), root);
    }
  }

  private UnavailableException failed(
      String done, String key, String why, @Nullable Throwable cause) {
    return new UnavailableException(
        "s3://" + name + "/" + key + " cannot be " + done + ": " + why, cause);
  }

  boolean isClosed() {
    return isClosed;
  }

  @Override
  public void close() {
    isClosed = true;
    client.close();
  }

  /** The content of an object. A connection that ends early is an outage, not a short file. */
  final class Download extends InputStream {

    private final String key;
    private final ResponseInputStream<GetObjectResponse> in;
    private long missing;

    private Download(String key, ResponseInputStream<GetObjectResponse> in) {
      this.key = key;
      this.in = in;
      this.missing = Objects.requireNonNullElse(in.response().contentLength(), 0L);
    }

    String etag() {
      return in.response().eTag();
    }

    /** The time since the object was written, by the server's clock, in whole seconds. */
    Duration age() {
      String now =
          in.response()
              .sdkHttpResponse()
              .firstMatchingHeader("Date")
              .orElseThrow(() -> failed("read", key, "the server does not tell its time", null));
      return Duration.between(
          in.response().lastModified(),
          DateTimeFormatter.RFC_1123_DATE_TIME.parse(now, Instant::from));
    }

    @Override
    public int read() {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) {
      int count;
      try {
        count = in.read(target, offset, length);
      } catch (IOException | SdkException e) {
        throw failed("read", key, DiskError.reason(e), e);
      }
      if (count < 0 && missing > 0) {
        throw failed("read", key, "the connection has ended " + missing + " bytes early", null);
      }
      missing -= Math.max(count, 0);
      return count;
    }

    @Override
    public void close() {
      try {
        in.close();
      } catch (IOException e) {
        throw failed("read", key, DiskError.reason(e), e);
      }
    }
  }
}
