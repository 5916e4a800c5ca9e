// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.raft.internal.net.tls.Authorities;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.endpoints.Endpoint;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointParams;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;

/**
 * A folder of backups in an S3-compatible bucket. Each call that writes, lists, verifies, prunes or
 * restores backups takes its {@link #path} as it takes a folder on a disk.
 *
 * <p>The bucket must exist, and its server must honour conditional writes. Once the server has
 * answered, each request waits out an outage of up to 30 seconds. A request that fails throws
 * {@link io.kvorum.api.UnavailableException}. No message contains credentials. Thread-safe.
 *
 * <h2>Costs and failures</h2>
 *
 * <ul>
 *   <li><b>Layout.</b> The objects match the files of a local folder, so you can also restore from
 *       a download.
 *   <li><b>Size.</b> Each backup occupies its full size. Unchanged files are copied on the server,
 *       or uploaded if it refuses. A backup compares their recorded hashes; only verifying and
 *       pruning read their bytes. Replicas have different table files, so another node's first
 *       backup uploads everything.
 *   <li><b>Commits</b> are written once, in at most one object for each {@link
 *       Builder#commitInterval} or 4 MiB.
 *   <li><b>Requests.</b> At one commit per second, a keeper makes about 1.3 requests per second.
 *       Each busy additional group adds about one, and each standby node 0.5. Resuming reads only
 *       the last few objects, or those of an interrupted catch-up.
 *   <li><b>Temporary space.</b> A check, {@code kv backup} and the backup of a group on other nodes
 *       copy each group's store to {@code java.io.tmpdir} while they process it. A restore uses the
 *       new data directory.
 *   <li><b>Locks</b> of the folder expire after 16 s. Writes are conditional, so a paused writer
 *       cannot overwrite its successor's data.
 *   <li><b>Inaccessible backups</b>, such as those in cold storage, are skipped like damaged ones.
 *       A check reports them, and pruning deletes them normally.
 *   <li><b>Deleted objects.</b> The keeper only samples the objects that it needs, so verify the
 *       folder regularly. The loss of the last 10 s of a killed keeper's objects is not detected.
 *   <li><b>Outages.</b> An attempt ends after 5 s, and an upload gets another second for each 128
 *       KiB. A download resumes at the same byte. An upload resumes at the same part of 8 MiB, or
 *       at the same file if the server has no multipart uploads. An outage is never reported as
 *       damage. If the node purges its log meanwhile, it takes a new full backup, and times within
 *       the gap cannot be restored.
 *   <li><b>Proxy.</b> Requests use the proxy of the JVM or of the environment.
 * </ul>
 */
public final class S3Folder implements AutoCloseable {

  private static final Pattern URL =
      Pattern.compile("s3://([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])((?:/[^\\p{Cntrl}?#]*)?)");

  private final BucketPath path;

  private S3Folder(BucketPath path) {
    this.path = path;
  }

  /**
   * Returns a builder for a folder.
   *
   * @param url {@code s3://BUCKET/PREFIX}; the prefix may be empty
   * @throws InvalidArgumentException if the URL has another form
   */
  public static Builder builder(String url) {
    JarVersions.check();
    Matcher parts = URL.matcher(String.valueOf(url));
    if (!parts.matches() || Arrays.asList(parts.group(2).split("/")).contains("..")) {
      // The URL is not repeated: a key may have been put into it.
      throw new InvalidArgumentException(
          "invalid S3 URL: it must have the form s3://BUCKET/PREFIX, without keys"
              + " or options. The bucket name must have 3 to 63 lowercase letters, digits, dots"
              + " and hyphens");
    }
    return new Builder(parts.group(1), parts.group(2));
  }

  /**
   * Returns the folder, for Kvorum's calls. Other code can read through the path, but not write.
   */
  public Path path() {
    return path;
  }

  /**
   * Closes the folder, after which its path cannot be used. Close the node that writes there first.
   * Idempotent.
   */
  @Override
  public void close() {
    StackReserve.checkStep();
    path.bucket().close();
  }

  @Override
  public String toString() {
    return path.toString();
  }

  /**
   * The connection settings of a bucket. The AWS SDK looks up each setting that is not set here in
   * its usual places, such as {@code AWS_REGION} or the role of the host. If the endpoint, region
   * and keys are all set, it contacts no other host and reads no profile. Not thread-safe.
   */
  public static final class Builder {

    private final String bucket;
    private final String prefix;
    private @Nullable URI endpoint;
    private @Nullable Region region;
    private @Nullable AwsBasicCredentials keys;
    private @Nullable String encryptionKey;
    private TrustManager @Nullable [] trusted;
    private Duration commitInterval = Duration.ofSeconds(2);

    // For tests.

    List<ExecutionInterceptor> interceptors = List.of();
    Duration patience = Outages.PATIENCE;

    private Builder(String bucket, String prefix) {
      this.bucket = bucket;
      this.prefix = prefix;
    }

    /**
     * Sets a server other than Amazon's, such as {@code https://s3.example.com:9000}. The bucket is
     * then named in the path of each request.
     */
    public Builder endpoint(String url) {
      try {
        URI parsed = new URI(String.valueOf(url).strip());
        if (String.valueOf(parsed.getScheme()).matches("https?")
            && parsed.getHost() != null
            && parsed.getRawUserInfo() == null
            && parsed.getRawQuery() == null) {
          endpoint = parsed;
          return this;
        }
      } catch (URISyntaxException e) {
        // Refused below, without the message that quotes the URL.
      }
      throw new InvalidArgumentException(
          "the endpoint of a bucket must be https://HOST:PORT or http://HOST:PORT, without"
              + " credentials");
    }

    /** Sets the region of the bucket. Most servers without regions take {@code us-east-1}. */
    public Builder region(String name) {
      if (name == null || !name.strip().matches("[A-Za-z0-9]+(-[A-Za-z0-9]+)*")) {
        throw new InvalidArgumentException(
            "the region of a bucket must be a name such as eu-west-1");
      }
      region = Region.of(name.strip());
      return this;
    }

    /** Sets the keys that sign the requests. White space around them is dropped. */
    public Builder keys(String accessKey, String secretKey) {
      if (!isKey(accessKey) || !isKey(secretKey)) {
        throw new InvalidArgumentException(
            "a bucket needs both an access key and a secret key; each must be one word of"
                + " ASCII characters");
      }
      keys = AwsBasicCredentials.create(accessKey.strip(), secretKey.strip());
      return this;
    }

    private static boolean isKey(@Nullable String key) {
      return key != null && key.strip().matches("[!-~]+");
    }

    /**
     * Has the server encrypt each object that is written. Without this, the bucket's default
     * applies. Reading needs no setting.
     *
     * @param key the id, ARN or alias of a key in the server's key service (SSE-KMS), {@code
     *     aws:kms} for that service's default key, or {@code AES256} for keys that the server
     *     manages (SSE-S3)
     */
    public Builder encryptionKey(String key) {
      if (!isKey(key)) {
        throw new InvalidArgumentException(
            "the encryption key of a bucket must be AES256, aws:kms, or the id, ARN or"
                + " alias of a KMS key");
      }
      encryptionKey =
          Stream.of(Bucket.SERVER_KEYS, Bucket.KMS)
              .filter(key.strip()::equalsIgnoreCase)
              .findFirst()
              .orElse(key.strip());
      return this;
    }

    /**
     * Trusts the certificate authorities in a PEM file for this server, in place of those of the
     * JVM. The file is read now.
     *
     * @throws InvalidArgumentException if it cannot be read, or holds no certificate
     */
    public Builder ca(Path certificates) {
      if (certificates == null) {
        throw new InvalidArgumentException("the CA file of a bucket is null");
      }
      trusted = new TrustManager[] {Authorities.read(certificates, "the bucket's CA file")};
      return this;
    }

    /**
     * Sets the shortest time between two uploads of commits, from 1 second to 1 minute; 2 seconds
     * by default. A longer interval saves requests, and loses more commits if all nodes are lost.
     */
    public Builder commitInterval(Duration interval) {
      if (interval == null
          || interval.compareTo(Duration.ofSeconds(1)) < 0
          || interval.compareTo(Duration.ofMinutes(1)) > 0) {
        throw new InvalidArgumentException(
            "the commit interval of a bucket is "
                + interval
                + "; it must be from 1 second to 1 minute");
      }
      commitInterval = interval;
      return this;
    }

    /**
     * Opens the folder. This sends no request to the bucket.
     *
     * @throws InvalidArgumentException if no region is named or found
     */
    public S3Folder open() {
      return open(Scheduler.SYSTEM);
    }

    S3Folder open(Scheduler scheduler) {
      return new S3Folder(
          new BucketFileSystem(connect(scheduler), prefix, commitInterval, scheduler).folder());
    }

    Bucket connect(Scheduler scheduler) {
      return new Bucket(client(), bucket, encryptionKey, new Outages(patience, scheduler));
    }

    /* Many servers know neither the SDK's newer checksums nor its chunks. */
    private S3Client client() {
      Connections connections = new Connections(trusted);
      S3ClientBuilder client =
          S3Client.builder()
              .httpClient(UrlConnectionHttpClient.create(connections))
              .endpointProvider(Builder::address)
              .defaultsMode(DefaultsMode.STANDARD)
              .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
              .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
              .serviceConfiguration(
                  s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
              .overrideConfiguration(more -> configure(more, connections));
      if (endpoint != null) {
        client.endpointOverride(endpoint);
      }
      if (region != null) {
        client.region(region);
      }
      if (keys != null) {
        client.credentialsProvider(StaticCredentialsProvider.create(keys));
      }
      try {
        return client.build();
      } catch (SdkClientException e) {
        throw new InvalidArgumentException(
            "s3://" + bucket + " cannot be opened; specify its region. " + e.getMessage());
      }
    }

    /* Only Amazon's servers have a host name for each bucket. */
    private static CompletableFuture<Endpoint> address(S3EndpointParams request) {
      return S3EndpointProvider.defaultProvider()
          .resolveEndpoint(
              request.endpoint() == null
                  ? request
                  : request.toBuilder().forcePathStyle(true).build());
    }

    private void configure(ClientOverrideConfiguration.Builder client, Connections connections) {
      client
          .apiCallAttemptTimeout(Bucket.TIMEOUT)
          .retryStrategy(AwsRetryStrategy.standardRetryStrategy())
          .executionInterceptors(interceptors)
          .addExecutionInterceptor(connections);
      if (endpoint != null && region != null && keys != null) {
        client.defaultProfileFile(ProfileFile.aggregator().build());
      }
    }
  }
}
