// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** An S3 server on the loopback interface, with one bucket in memory, that fails as it is told. */
final class MemoryServer implements AutoCloseable {

  static {
    System.setProperty("sun.net.httpserver.nodelay", "true");
  }

  private static final String BUCKET = "/" + S3Server.BUCKET + "/";
  private static final Pattern KEY = Pattern.compile("<Key>(.*?)</Key>");
  private static final int PAGE = 1_000;

  record Item(byte[] content, String etag, Instant written, @Nullable String sha256) {}

  /**
   * @param kind the HTTP method, or LIST, COPY, DELETE_MANY, BEGIN, PART, JOIN or ABORT
   * @param key below the bucket; of a listing, its prefix
   */
  record Call(String kind, String key, Map<String, String> query, Headers headers, byte[] body) {
    boolean is(String wanted, String inKey) {
      return kind.equals(wanted) && key.contains(inKey);
    }

    boolean isRead() {
      return Set.of("GET", "HEAD", "LIST").contains(kind);
    }

    String header(String name) {
      return Objects.requireNonNullElse(headers.getFirst(name), "");
    }
  }

  enum Fault {
    NONE(0),
    /** Carried out, but the connection ends within the answer. */
    CUT(0),
    /** Carried out, but the connection ends after the headers. */
    CUT_EARLY(0),
    /** Not carried out, and the connection ends after the headers of a success. */
    CUT_UNDONE(200),
    /** Carried out twice; the client gets the second answer. */
    REPEATED(0),
    /** A page without keys, which names the next page. */
    EMPTY_PAGE(0),
    WRONG_REGION(301),
    DENIED(403),
    CONFLICT(409),
    NO_MATCH(412),
    TOO_LARGE(413),
    THROTTLED(429),
    UNKNOWN(501),
    AWAY(503);

    final int status;

    Fault(int status) {
      this.status = status;
    }
  }

  /** Where a request stops until the server closes. */
  enum Stall {
    BEFORE_UPLOAD,
    BEFORE_ANSWER,
    IN_ANSWER
  }

  private record Answer(int status, byte[] body) {
    Answer(int status, String body) {
      this(status, body.getBytes(UTF_8));
    }
  }

  final NavigableMap<String, Item> items = new ConcurrentSkipListMap<>();
  final List<Call> calls = new CopyOnWriteArrayList<>();
  final AtomicLong downloaded = new AtomicLong();
  final AtomicReference<@Nullable Stall> nextStall = new AtomicReference<>();
  volatile Function<Call, Fault> rule = call -> Fault.NONE;

  private final Map<String, SortedMap<Integer, byte[]>> uploads = new HashMap<>(); // by hash
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer http;

  MemoryServer() throws IOException {
    this(HttpServer.create());
  }

  private MemoryServer(HttpServer http) throws IOException {
    this.http = http;
    http.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    http.setExecutor(threads);
    http.createContext("/", this::serve);
    http.start();
  }

  /** Writes the certificate of the server to a file. */
  static MemoryServer withTls(Path ca) throws Exception {
    Path keys = ca.resolveSibling("server.p12");
    char[] password = "password".toCharArray();
    List<String> command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin", "keytool").toString()));
    command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-alias", "s3", "-dname", "CN=s3"));
    command.addAll(
        List.of(
            "-ext", "san=ip:127.0.0.1", "-storepass", "password", "-keystore", keys.toString()));
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    KeyStore store = KeyStore.getInstance(keys.toFile(), password);
    KeyManagerFactory managers =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(store, password);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);
    Files.writeString(
        ca,
        "-----BEGIN CERTIFICATE-----\n"
            + Base64.getMimeEncoder().encodeToString(store.getCertificate("s3").getEncoded())
            + "\n-----END CERTIFICATE-----\n");
    HttpsServer https = HttpsServer.create();
    https.setHttpsConfigurator(new HttpsConfigurator(tls));
    return new MemoryServer(https);
  }

  /** The folder {@code f}. */
  S3Folder.Builder folder() {
    String scheme = http instanceof HttpsServer ? "https" : "http";
    return S3Folder.builder("s3:/" + BUCKET + "f")
        .endpoint(scheme + "://127.0.0.1:" + http.getAddress().getPort())
        .region(S3Server.REGION)
        .keys(S3Server.ACCESS_KEY, S3Server.SECRET_KEY);
  }

  /** The keys of some calls, in their order. */
  List<String> keys(String kind, String inKey) {
    return calls.stream().filter(call -> call.is(kind, inKey)).map(Call::key).toList();
  }

  /** Makes all objects two days older: leases end, and a daily backup is due. */
  void age() {
    items.replaceAll((key, old) ->
        new Item(old.content, old.etag, old.written.minus(Duration.ofDays(2)), old.sha256));
  }

  private void serve(HttpExchange exchange) throws IOException {
    stallAt(Stall.BEFORE_UPLOAD);
    Call call = call(exchange);
    calls.add(call);
    stallAt(Stall.BEFORE_ANSWER);
    Fault fault = rule.apply(call);
    Headers out = exchange.getResponseHeaders();
    if (fault == Fault.REPEATED) {
      var _ = answer(call, new Headers());
    }
    Answer answer =
        switch (fault) {
          case EMPTY_PAGE ->
              new Answer(
                  200,
                  xml(
                      "ListBucketResult",
                      xml("IsTruncated", true) + xml("NextContinuationToken", call.key)));
          case CONFLICT -> new Answer(409, xml("Error", xml("Code", "ConditionalRequestConflict")));
          default -> fault.status == 0 ? answer(call, out) : refusal(fault.status);
        };
    out.set("x-amz-bucket-region", "eu-west-1");
    byte[] body = call.kind.equals("HEAD") ? new byte[0] : answer.body;
    boolean isCutEarly = fault == Fault.CUT_EARLY || fault == Fault.CUT_UNDONE;
    boolean isCut = fault == Fault.CUT || isCutEarly;
    int length = isCutEarly ? 0 : isCut ? body.length / 2 : body.length;
    if (body.length > 0) {
      downloaded.addAndGet(length);
      exchange.sendResponseHeaders(answer.status, body.length);
      exchange.getResponseBody().flush();
      stallAt(Stall.IN_ANSWER);
      exchange.getResponseBody().write(body, 0, length);
      exchange.getResponseBody().flush();
    } else if (!isCut) {
      exchange.sendResponseHeaders(answer.status, -1);
    }
    if (isCut) {
      throw new IOException("the server drops the connection");
    }
    exchange.close();
  }

  private void stallAt(Stall place) throws IOException {
    if (nextStall.compareAndSet(place, null)) {
      try {
        new CountDownLatch(1).await();
      } catch (InterruptedException closed) {
        throw new InterruptedIOException();
      }
    }
  }

  private static Call call(HttpExchange exchange) throws IOException {
    Map<String, String> query = new HashMap<>();
    for (String pair : String.valueOf(exchange.getRequestURI().getRawQuery()).split("&", -1)) {
      String[] sides = (pair + "=").split("=", -1);
      query.put(sides[0], URLDecoder.decode(sides[1], UTF_8));
    }
    String kind = exchange.getRequestMethod();
    if (query.containsKey("uploadId")) {
      kind = Map.of("PUT", "PART", "POST", "JOIN").getOrDefault(kind, "ABORT");
    } else if (kind.equals("POST")) {
      kind = query.containsKey("uploads") ? "BEGIN" : "DELETE_MANY";
    } else if (query.containsKey("list-type")) {
      kind = "LIST";
    } else if (exchange.getRequestHeaders().containsKey("x-amz-copy-source")) {
      kind = "COPY";
    }
    String key =
        query.getOrDefault("prefix", exchange.getRequestURI().getPath().replace(BUCKET, ""));
    return new Call(
        kind, key, query, exchange.getRequestHeaders(), exchange.getRequestBody().readAllBytes());
  }

  private static Answer refusal(int status) {
    return new Answer(status, "<Error><Code>Refused</Code></Error>");
  }

  private synchronized Answer answer(Call call, Headers out) {
    String upload = call.query.getOrDefault("uploadId", call.header("x-amz-meta-sha256"));
    SortedMap<Integer, byte[]> parts = uploads.get(upload);
    switch (call.kind) {
      case "LIST" -> {
        return list(call);
      }
      case "GET", "HEAD" -> {
        return read(call, out);
      }
      case "PUT" -> {
        return write(call, call.body, upload, out);
      }
      case "COPY" -> {
        String from = URLDecoder.decode(call.header("x-amz-copy-source"), UTF_8);
        Item source = items.get(from.substring(from.indexOf("f/")));
        return source == null ? refusal(404) : write(call, source.content, source.sha256, out);
      }
      case "BEGIN" -> {
        uploads.put(upload, new TreeMap<>());
        return new Answer(200, xml("Result", xml("UploadId", upload)));
      }
      case "PART", "JOIN" -> {
        return parts == null ? refusal(404) : addOrJoin(call, upload, parts, out);
      }
      case "ABORT" -> uploads.remove(upload);
      case "DELETE" -> items.remove(call.key);
      default -> {
        StringBuilder deleted = new StringBuilder();
        for (MatchResult key : KEY.matcher(new String(call.body, UTF_8)).results().toList()) {
          items.remove(key.group(1));
          deleted.append(xml("Deleted", key.group()));
        }
        return new Answer(200, xml("DeleteResult", deleted));
      }
    }
    return new Answer(204, "");
  }

  private Answer addOrJoin(
      Call call, String upload, SortedMap<Integer, byte[]> parts, Headers out) {
    if (call.kind.equals("PART")) {
      parts.put(Integer.valueOf(call.query.getOrDefault("partNumber", "")), call.body);
      out.set("ETag", "\"part\"");
      return new Answer(200, "");
    }
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    parts.values().forEach(whole::writeBytes);
    uploads.remove(upload);
    return write(call, whole.toByteArray(), upload, out);
  }

  private Answer write(Call call, byte[] content, @Nullable String sha256, Headers out) {
    Item old = items.get(call.key);
    String match = call.header("If-Match").replace("\"", "");
    boolean holds =
        old == null
            ? match.isEmpty()
            : call.header("If-None-Match").isEmpty() && (match.isEmpty() || match.equals(old.etag));
    if (!holds) {
      return refusal(412);
    }
    String etag = UUID.nameUUIDFromBytes(content).toString();
    items.put(call.key, new Item(content, etag, Instant.now(), sha256));
    out.set("ETag", '"' + etag + '"');
    return new Answer(
        200, call.kind.equals("PUT") ? "" : xml("Result", xml("ETag", '"' + etag + '"')));
  }

  private Answer read(Call call, Headers out) {
    Item item = items.get(call.key);
    if (item == null) {
      return refusal(404);
    }
    int length = item.content.length;
    out.set("ETag", '"' + item.etag + '"');
    out.set(
        "Last-Modified",
        DateTimeFormatter.RFC_1123_DATE_TIME.format(item.written.atZone(ZoneOffset.UTC)));
    out.set("x-amz-meta-sha256", String.valueOf(item.sha256));
    out.set("Content-Length", Integer.toString(length));
    if (call.header("Range").isEmpty()) {
      return new Answer(200, item.content);
    }
    int first = Integer.parseInt(call.header("Range").replaceAll("\\D", ""));
    out.set("Content-Range", "bytes " + first + "-" + (length - 1) + "/" + length);
    return new Answer(206, Arrays.copyOfRange(item.content, first, length));
  }

  private Answer list(Call call) {
    StringBuilder page = new StringBuilder();
    int room = Integer.parseInt(call.query.getOrDefault("max-keys", Integer.toString(PAGE)));
    String next = items.ceilingKey(call.query.getOrDefault("continuation-token", call.key));
    for (; room > 0 && next != null && next.startsWith(call.key); room--) {
      int slash = call.query.containsKey("delimiter") ? next.indexOf('/', call.key.length()) : -1;
      if (slash < 0) {
        Instant written = Objects.requireNonNull(items.get(next)).written;
        page.append(xml("Contents", xml("Key", next) + xml("LastModified", written)));
        next = items.higherKey(next);
      } else {
        page.append(xml("CommonPrefixes", xml("Prefix", next.substring(0, slash + 1))));
        next = items.higherKey(next.substring(0, slash + 1) + Character.MAX_VALUE);
      }
    }
    if (next != null && next.startsWith(call.key)) {
      page.append(xml("IsTruncated", true)).append(xml("NextContinuationToken", next));
    } else {
      page.append(xml("IsTruncated", false));
    }
    return new Answer(200, xml("ListBucketResult", page));
  }

  private static String xml(String element, Object content) {
    return "<" + element + ">" + content + "</" + element + ">";
  }

  @Override
  public void close() {
    threads.shutdownNow();
    http.stop(0);
  }
}
