// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.records.internal.tools.FieldException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP server of the console, on loopback.
 *
 * <p>The secret token is the first segment of each path. A cookie would also reach the servers on
 * all other ports of this host.
 */
final class ConsoleServer implements AutoCloseable {
  /** Returns a value for {@link JsonObject#text}. */
  interface Call {
    @Nullable Object answer(Query query);
  }

  private record Reply(int status, String type, String body) {
    Reply(int status, String message) {
      this(status, "text/plain", requireNonNull(Answers.text(message, Answers.FULL)));
    }
  }

  private static final int THREADS = 16;
  private static final Pattern FILE = Pattern.compile("[a-z]+\\.(html|css|js|svg)");
  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html", "css", "text/css", "js", "text/javascript", "svg", "image/svg+xml");
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types 'none'";

  private final String root = "/" + UUID.randomUUID() + "/"; // from a SecureRandom
  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
  private final Map<String, Call> reads;
  private final Map<String, Call> changes;
  private final HttpServer server;

  ConsoleServer(int port, Map<String, Call> reads, Map<String, Call> changes) {
    this.reads = reads;
    this.changes = changes;
    try {
      server =
          HttpServer.create(
              new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), port), 0);
    } catch (IOException e) {
      throw new KvException("the console cannot listen on port " + port + ": " + e.getMessage(), e);
    }
    server.createContext("/", this::handle);
    server.setExecutor(threads);
    server.start();
  }

  String address() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + root;
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      Reply reply = reply(exchange);
      Headers headers = exchange.getResponseHeaders();
      headers.set("Content-Type", reply.type() + "; charset=utf-8");
      headers.set("Content-Security-Policy", POLICY);
      headers.set("X-Content-Type-Options", "nosniff");
      headers.set("Referrer-Policy", "same-origin");
      headers.set("Cache-Control", "no-store");
      byte[] body = reply.body().getBytes(UTF_8);
      exchange.sendResponseHeaders(reply.status(), body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private Reply reply(HttpExchange exchange) throws IOException {
    String host = exchange.getRequestHeaders().getFirst("Host");
    String origin = exchange.getRequestHeaders().getFirst("Origin");
    // Any port, because a tunnel may forward another one.
    if (host == null
        || !host.matches("(127\\.0\\.0\\.1|localhost|\\[::1])(:\\d+)?")
        || (origin != null && !origin.equals("http://" + host))) {
      return new Reply(403, "cross-site requests are refused");
    }
    String path = exchange.getRequestURI().getRawPath();
    if (!MessageDigest.isEqual(
        root.getBytes(UTF_8), Arrays.copyOf((path + "/").getBytes(UTF_8), root.length()))) {
      return new Reply(
          403, "the token is wrong; open the whole address that kv console has printed");
    }
    if (path.length() < root.length()) {
      exchange.getResponseHeaders().set("Location", root);
      return new Reply(308, "the address ends with a slash");
    }
    String name = path.substring(root.length());
    Call call;
    if (exchange.getRequestMethod().equals("GET")) {
      call = reads.get(name);
      if (call == null) {
        return file(name.isEmpty() ? "index.html" : name);
      }
    } else {
      call = exchange.getRequestMethod().equals("POST") ? changes.get(name) : null;
      if (call == null) {
        return new Reply(403, "only jobs can be changed, and only with --allow-changes");
      }
    }
    try {
      return new Reply(
          200,
          "application/json",
          JsonObject.text(call.answer(Query.parse(exchange.getRequestURI().getRawQuery()))));
    } catch (IllegalArgumentException | InvalidInputException | FieldException e) {
      return new Reply(400, String.valueOf(e.getMessage()));
    } catch (JobViews.StateChangedException e) {
      return new Reply(409, String.valueOf(e.getMessage()));
    } catch (OutcomeUnknownException e) {
      return new Reply(504, "the cluster has not answered in time");
    } catch (UnavailableException e) {
      return new Reply(
          503,
          "the cluster cannot answer; see the problems under Cluster (" + e.getMessage() + ")");
    } catch (KvException e) {
      return new Reply(503, String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      return new Reply(500, e.toString());
    }
  }

  private static Reply file(String name) throws IOException {
    Matcher file = FILE.matcher(name);
    try (InputStream in = file.matches() ? ConsoleServer.class.getResourceAsStream(name) : null) {
      return in == null
          ? new Reply(404, "there is no such page")
          : new Reply(
              200, requireNonNull(TYPES.get(file.group(1))), new String(in.readAllBytes(), UTF_8));
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
