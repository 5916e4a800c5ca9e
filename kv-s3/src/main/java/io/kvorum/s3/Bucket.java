// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.CancelledException;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.xml.stream.XMLStreamException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ServiceClientConfiguration;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * The requests to one bucket. Each has a time limit, and throws {@link UnavailableException} if it
 * fails. That exception repeats no text of the server, which may quote the access key. A read waits
 * out an outage; a change leaves that to its caller, which must check its leases again.
 * Thread-safe.
 */
final class Bucket implements AutoCloseable {

  /** For each attempt of a request that carries no content. */
  static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final long SLOWEST_BYTES_PER_SECOND = 128 << 10;
  private static final String SHA256 = "sha256";

  static final int MOST_KEYS = 1_000;

  /** The name of the encryption with keys that the server manages. */
  static final String SERVER_KEYS = "AES256";

  /** The name of the encryption with the server's key service; alone, with its default key. */
  static final String KMS = "aws:kms";

  private final S3Client client;
  private final String name;
  private final @Nullable String encryption;
  private final @Nullable String kmsKey;
  private final Outages outages;

  private volatile boolean isClosed;
  private volatile boolean hasAnswered;
  private volatile boolean dropsQuotes;
  private volatile boolean knowsEtagForm;

  /**
   * @param encryptionKey a key of the server's key service, {@link #SERVER_KEYS}, {@link #KMS}, or
   *     null
   */
  Bucket(S3Client client, String name, @Nullable String encryptionKey, Outages outages) {
    this.client = client;
    this.name = name;
    this.kmsKey =
        SERVER_KEYS.equals(encryptionKey) || KMS.equals(encryptionKey) ? null : encryptionKey;
    this.encryption = kmsKey == null ? encryptionKey : KMS;
    this.outages = outages;
  }

  Outages outages() {
    return outages;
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
    return read("read", key, () -> client.headObject(head -> head.bucket(name).key(key)))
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
    return read("read", key, () -> client.getObject(get -> get.bucket(name).key(key)))
        .map(in -> new Download(key, in));
  }

  /** A short object that others replace, so that a broken download begins again. */
  record SmallObject(byte[] content, String etag, Supplier<Duration> age) {}

  /** Empty if there is no such object. Does not wait out an outage. */
  Optional<SmallObject> readSmall(String key) throws IOException {
    Optional<ResponseInputStream<GetObjectResponse>> found =
        request("read", key, () -> client.getObject(get -> get.bucket(name).key(key)));
    if (found.isEmpty()) {
      return Optional.empty();
    }
    GetObjectResponse about = found.get().response();
    try (Download in = new Download(key, found.get())) {
      ByteArrayOutputStream content = new ByteArrayOutputStream();
      byte[] buffer = new byte[1 << 13];
      for (int count = 0; count >= 0; count = in.readOn(buffer, 0, buffer.length)) {
        content.write(buffer, 0, count);
      }
      return Optional.of(
          new SmallObject(content.toByteArray(), about.eTag(), () -> age(key, about)));
    }
  }

  /* The time since the object was written, by the server's clock, in whole seconds. */
  private Duration age(String key, GetObjectResponse found) {
    String now =
        found
            .sdkHttpResponse()
            .firstMatchingHeader("Date")
            .orElseThrow(
                () -> failed("read", key, "the server's response has no valid Date header", null));
    return Duration.between(
        found.lastModified(), DateTimeFormatter.RFC_1123_DATE_TIME.parse(now, Instant::from));
  }

  /** Any one object whose key begins with the prefix. */
  Optional<S3Object> first(String prefix) {
    ListObjectsV2Request.Builder listing = listing(prefix).maxKeys(1);
    ListObjectsV2Response page = page(listing);
    while (page.contents().isEmpty() && continues(listing, page)) {
      page =
          page(listing.maxKeys(MOST_KEYS)); // the server may count the deleted keys that it skips
    }
    return page.contents().stream().findFirst();
  }

  /** Visits the keys that begin with a prefix, one page at a time. */
  <E extends Exception> void keys(String prefix, Visitor<E> visitor) throws E {
    list(listing(prefix), visitor);
  }

  /** As {@link #keys}, but each key only up to its next slash, with that slash. */
  <E extends Exception> void children(String prefix, Visitor<E> visitor) throws E {
    list(listing(prefix).delimiter("/"), visitor);
  }

  List<String> children(String prefix) {
    List<String> keys = new ArrayList<>();
    children(prefix, keys::add);
    return keys;
  }

  interface Visitor<E extends Exception> {
    void visit(String key) throws E;
  }

  private ListObjectsV2Request.Builder listing(String prefix) {
    return ListObjectsV2Request.builder().bucket(name).prefix(prefix);
  }

  private <E extends Exception> void list(ListObjectsV2Request.Builder listing, Visitor<E> visitor)
      throws E {
    while (true) {
      ListObjectsV2Response page = page(listing);
      for (S3Object object : page.contents()) {
        visitor.visit(object.key());
      }
      for (CommonPrefix common : page.commonPrefixes()) {
        visitor.visit(common.prefix());
      }
      if (!continues(listing, page)) {
        return;
      }
    }
  }

  /* Points the listing at the next page, if there is one. */
  private boolean continues(ListObjectsV2Request.Builder listing, ListObjectsV2Response page) {
    if (!Boolean.TRUE.equals(page.isTruncated())) {
      return false;
    }
    ListObjectsV2Request last = listing.build();
    String token = page.nextContinuationToken();
    if (token == null || token.isEmpty() || token.equals(last.continuationToken())) {
      throw failed(
          "listed",
          last.prefix(),
          "the server truncated the listing, but sent no valid continuation token",
          null);
    }
    listing.continuationToken(token);
    return true;
  }

  private ListObjectsV2Response page(ListObjectsV2Request.Builder listing) {
    ListObjectsV2Request request = listing.build();
    return read("listed", request.prefix(), () -> whole(client.listObjectsV2(request)))
        .orElseThrow(() ->
            failed(
                "listed",
                request.prefix(),
                "the server answered the listing with Not Found (" + server() + ")",
                null));
  }

  /* The SDK takes an answer that was cut after its headers for an empty list. */
  private static ListObjectsV2Response whole(ListObjectsV2Response page) {
    if (page.isTruncated() == null && page.name() == null) {
      throw SdkClientException.create(
          "the listing failed", new EOFException("the response of the S3 server is truncated"));
    }
    return page;
  }

  /**
   * Writes an object if it is unchanged.
   *
   * @param etag of the object that is replaced; null if there must be none
   * @return the new ETag; empty if the condition does not hold
   */
  Optional<String> put(String key, RequestBody body, Digests digests, @Nullable String etag) {
    boolean isBare = dropsQuotes;
    Optional<String> written = send(key, body, digests, form(etag, isBare));
    if (etag == null || knowsEtagForm) {
      return written;
    }
    // Some servers match an ETag only without the quotes with which they have sent it.
    if (written.isEmpty() && head(key).filter(now -> now.etag().equals(etag)).isPresent()) {
      written = send(key, body, digests, form(etag, !isBare));
      if (written.isPresent()) {
        dropsQuotes = !isBare;
      } else if (head(key).filter(now -> now.etag().equals(etag)).isPresent()) {
        throw new InvalidArgumentException(
            "cannot use s3://"
                + name
                + ": the server rejects conditional writes (If-Match) even with the correct"
                + " ETag; use a server that supports conditional writes");
      }
    }
    if (written.isPresent()) {
      knowsEtagForm = true;
    }
    return written;
  }

  /** Whether a write with If-Match has succeeded. */
  boolean knowsEtagForm() {
    return knowsEtagForm;
  }

  private static @Nullable String form(@Nullable String etag, boolean isBare) {
    return etag != null && isBare ? etag.replace("\"", "") : etag;
  }

  private Optional<String> send(
      String key, RequestBody body, Digests digests, @Nullable String etag) {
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
                            .serverSideEncryption(encryption)
                            .ssekmsKeyId(kmsKey)
                            .metadata(Map.of(SHA256, digests.sha256()))
                            .overrideConfiguration(timeFor(bytes)),
                    body)
                .eTag());
  }

  Optional<String> put(String key, byte[] content, @Nullable String etag) {
    return put(key, RequestBody.fromBytes(content), Digests.of(content), etag);
  }

  /** Begins a multipart upload, and returns its id; empty if the server has none. */
  Optional<String> beginParts(String key, String sha256) {
    return request(
            "written",
            key,
            () ->
                client.createMultipartUpload(begin ->
                    begin
                        .bucket(name)
                        .key(key)
                        .metadata(Map.of(SHA256, sha256))
                        .serverSideEncryption(encryption)
                        .ssekmsKeyId(kmsKey)))
        .map(begun -> begun.uploadId());
  }

  CompletedPart putPart(String key, String upload, int number, RequestBody body, String md5) {
    return request(
            "written",
            key,
            () ->
                client.uploadPart(
                    part ->
                        part.bucket(name)
                            .key(key)
                            .uploadId(upload)
                            .partNumber(number)
                            .contentMD5(md5)
                            .overrideConfiguration(
                                timeFor(body.optionalContentLength().orElseThrow())),
                    body))
        .map(part -> CompletedPart.builder().partNumber(number).eTag(part.eTag()).build())
        .orElseThrow(
            () -> failed("written", key, "the server has discarded the multipart upload", null));
  }

  /** Joins the parts, on the condition of {@link #put}. */
  Optional<String> joinParts(
      String key, String upload, List<CompletedPart> parts, long bytes, @Nullable String etag) {
    return request(
            "written",
            key,
            () ->
                client.completeMultipartUpload(join ->
                    join.bucket(name)
                        .key(key)
                        .uploadId(upload)
                        .multipartUpload(all -> all.parts(parts))
                        .ifMatch(form(etag, dropsQuotes))
                        .ifNoneMatch(etag == null ? "*" : null)
                        .overrideConfiguration(timeFor(bytes))))
        .map(joined -> joined.eTag());
  }

  void dropParts(String key, String upload) {
    Optional<?> _ =
        request(
            "deleted",
            key,
            () -> client.abortMultipartUpload(drop -> drop.bucket(name).key(key).uploadId(upload)));
  }

  /** Lets the server copy an object to a new key; false if either has changed meanwhile. */
  boolean copy(String from, Head source, String to) {
    return request(
            "written",
            to,
            () ->
                client.copyObject(copy ->
                    copy.sourceBucket(name)
                        .sourceKey(from)
                        .copySourceIfMatch(source.etag())
                        .destinationBucket(name)
                        .destinationKey(to)
                        .ifNoneMatch("*")
                        .serverSideEncryption(encryption)
                        .ssekmsKeyId(kmsKey)
                        .overrideConfiguration(timeFor(source.bytes()))))
        .map(copied -> copied.copyObjectResult()) // the status comes before the copy is done
        .map(result -> result.eTag())
        .isPresent();
  }

  void delete(String key) {
    Optional<?> _ =
        request("deleted", key, () -> client.deleteObject(delete -> delete.bucket(name).key(key)));
  }

  /** Deletes up to {@link #MOST_KEYS} objects with one request; false if some may be left. */
  boolean delete(List<String> keys) {
    List<ObjectIdentifier> objects =
        keys.stream().map(key -> ObjectIdentifier.builder().key(key).build()).toList();
    return request(
            "deleted",
            keys.get(0),
            () ->
                client.deleteObjects(delete ->
                    delete
                        .bucket(name)
                        .delete(all -> all.objects(objects))
                        .overrideConfiguration(
                            time -> time.apiCallAttemptTimeout(TIMEOUT.multipliedBy(6)))))
        .filter(result -> result.deleted().size() == keys.size()) // a cut answer lists no errors
        .isPresent();
  }

  private <T> Optional<T> read(String done, String key, Supplier<T> request) {
    return outages.waitOut(() -> request(done, key, request));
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
      T answer = request.get();
      hasAnswered = true;
      return Optional.of(answer);
    } catch (S3Exception e) {
      hasAnswered = true;
      String code = e.awsErrorDetails() == null ? null : e.awsErrorDetails().errorCode();
      if ("NoSuchBucket".equals(code)) {
        throw failed(done, key, "there is no such bucket (" + server() + ")", null);
      } else if (e.statusCode() == 404 || e.statusCode() == 412) {
        return Optional.empty();
      }
      throw failed(
          done,
          key,
          "the server answers "
              + e.statusCode()
              + (code != null && code.matches("(KMS\\.)?[A-Za-z]{1,64}") ? " " + code : "")
              + advice(e, code),
          cause(key, e.statusCode(), String.valueOf(code)));
    } catch (SdkException | UncheckedIOException e) {
      Throwable root = e;
      while (root.getCause() != null && !(root instanceof CancelledException)) {
        root = root.getCause();
      }
      if (root instanceof CancelledException cancelled) {
        throw cancelled;
      }
      // A server that has never answered is more likely misnamed than away.
      boolean mayPass = hasAnswered && isOfNetwork(e);
      throw failed(
          done,
          key,
          reason(root) + " (" + server() + ")",
          mayPass ? new Outages.Outage(root) : root);
    }
  }

  private static String reason(Throwable root) {
    String said = DiskError.reason(root);
    if (root instanceof UnknownHostException) {
      return "unknown host " + said;
    }
    return said.contains("'sso' service module")
        ? "the AWS profile uses single sign-on, which needs the SDK's modules sso and ssooidc. Add"
            + " them, or set the variables that 'aws configure export-credentials --format env'"
            + " prints"
        : said;
  }

  private String advice(S3Exception refusal, @Nullable String code) {
    if (refusal.statusCode() == 403) {
      return "; check the access keys, their permissions and the region";
    } else if (refusal.statusCode() != 301 && !"AuthorizationHeaderMalformed".equals(code)) {
      return "";
    }
    return Optional.ofNullable(refusal.awsErrorDetails())
            .map(details -> details.sdkHttpResponse())
            .flatMap(response -> response.firstMatchingHeader("x-amz-bucket-region"))
            .filter(region -> region.matches("[a-z]{2,4}(-[a-z]{1,16}){1,2}-[0-9]"))
            .map(region -> "; set the region to " + region)
            .orElse("; check the bucket's region")
        + " ("
        + server()
        + ")";
  }

  /* Without the user information that an endpoint from the environment may have. */
  private String server() {
    S3ServiceClientConfiguration settings = client.serviceClientConfiguration();
    return settings
            .endpointOverride()
            .map(url ->
                "endpoint "
                    + url.getScheme()
                    + "://"
                    + url.getHost()
                    + (url.getPort() < 0 ? "" : ":" + url.getPort()))
            .orElse("Amazon's endpoint")
        + ", region "
        + settings.region();
  }

  private static boolean isOfNetwork(@Nullable Throwable failure) {
    return failure != null
        && (failure instanceof IOException
            || failure instanceof XMLStreamException // an answer was cut
            || failure instanceof ApiCallAttemptTimeoutException
            || isOfNetwork(failure.getCause()));
  }

  private static @Nullable IOException cause(String key, int status, String code) {
    if (status == 403 || code.equals("KMS.DisabledException")) {
      return new AccessDeniedException(key);
    }
    boolean mayPass =
        Set.of(408, 429, 500, 502, 503, 504).contains(status)
            || code.equals("RequestTimeout")
            || code.equals("ConditionalRequestConflict");
    return mayPass ? new Outages.Outage(null) : null;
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

  /** The content of an object. When its connection breaks, it goes on at the same offset. */
  final class Download extends InputStream {

    private final String key;
    private final String etag;
    private final long bytes;

    private ResponseInputStream<GetObjectResponse> in;
    private boolean isBroken;
    private long offset;

    private Download(String key, ResponseInputStream<GetObjectResponse> in) {
      this.key = key;
      this.in = in;
      this.etag = String.valueOf(in.response().eTag());
      this.bytes = Objects.requireNonNullElse(in.response().contentLength(), 0L);
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int at, int length) throws IOException {
      return outages.waitOut(() -> readOn(target, at, length));
    }

    private int readOn(byte[] target, int at, int length) throws IOException {
      long known = isBroken ? reopen() : 0;
      isBroken = true;
      int count;
      try {
        in.skipNBytes(known);
        count = in.read(target, at, length);
      } catch (IOException | SdkException e) {
        throw failed("read", key, DiskError.reason(e), new Outages.Outage(e));
      }
      if (count < 0 && offset < bytes) {
        String why = "the connection was closed with " + (bytes - offset) + " bytes left to read";
        throw failed("read", key, why, new Outages.Outage(null));
      }
      isBroken = false;
      offset += Math.max(count, 0);
      return count;
    }

    /* Returns how many bytes of the new answer were read before: a server may ignore the range. */
    private long reopen() throws IOException {
      in.abort();
      String range = offset > 0 && offset < bytes ? "bytes=" + offset + "-" : null;
      in =
          request(
                  "read",
                  key,
                  () -> client.getObject(get -> get.bucket(name).key(key).range(range)))
              .orElseThrow(() -> new NoSuchFileException("s3://" + name + "/" + key));
      if (!etag.equals(String.valueOf(in.response().eTag()))) {
        throw failed("read", key, "the object was replaced during the read", null);
      }
      return in.response().contentRange() == null ? offset : 0;
    }

    @Override
    public void close() {
      try {
        in.close();
      } catch (IOException e) {
        in.abort(); // the bytes that were read are sound
      }
    }
  }
}
