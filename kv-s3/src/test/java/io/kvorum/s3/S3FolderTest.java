// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static io.kvorum.s3.S3Server.ACCESS_KEY;
import static io.kvorum.s3.S3Server.REGION;
import static io.kvorum.s3.S3Server.SECRET_KEY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.backup.BackupFolder;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Bad settings, and answers that no sound server gives. */
class S3FolderTest {

  private static S3Folder open(String url, int port) {
    S3Folder.Builder folder = S3Folder.builder(url);
    folder.patience = Duration.ZERO;
    return folder
        .endpoint("http://127.0.0.1:" + port + "\r") // as from a file with CRLF
        .region(REGION + "\r")
        .keys(ACCESS_KEY, SECRET_KEY)
        .open();
  }

  private static HttpServer serve(HttpHandler handler) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", handler);
    server.start();
    return server;
  }

  private static void assertNamesNoKey(Throwable thrown) {
    StringWriter trace = new StringWriter();
    thrown.printStackTrace(new PrintWriter(trace));
    assertThat(trace.toString()).doesNotContain(ACCESS_KEY, SECRET_KEY);
  }

  @Test
  void badSettingsAreRefusedWithoutTheirKeys() {
    String keys = ACCESS_KEY + ":" + SECRET_KEY;
    S3Folder.Builder builder = S3Folder.builder("s3://backups");
    List<ThrowingCallable> calls =
        List.of(
            () -> S3Folder.builder("s3://" + keys + "@backups/a"),
            () -> S3Folder.builder("s3://backups/a?key=" + SECRET_KEY),
            () -> S3Folder.builder("s3:/backups/a"),
            () -> S3Folder.builder("s3://backups/a/../b"),
            () -> S3Folder.builder("s3://"),
            () -> builder.endpoint("http://" + keys + "@127.0.0.1"),
            () -> builder.endpoint("http:// " + keys),
            () -> builder.endpoint("127.0.0.1:9000"),
            () -> builder.region(keys),
            () -> builder.encryptionKey(" "),
            () -> builder.ca(Path.of("missing.pem")),
            () -> builder.commitInterval(Duration.ofMillis(999)),
            () -> builder.keys(ACCESS_KEY, " "),
            () -> builder.keys(ACCESS_KEY + "\n" + SECRET_KEY, SECRET_KEY));
    for (ThrowingCallable call : calls) {
      Throwable refusal = catchThrowable(call);
      assertThat(refusal).isInstanceOf(InvalidArgumentException.class);
      assertNamesNoKey(refusal);
    }
  }

  @ParameterizedTest
  @CsvSource({"403, InvalidAccessKeyId", "400, KMS.NotFoundException"})
  void aRefusalThatQuotesTheKeyIsNotRepeated(int status, String code) throws IOException {
    HttpServer server =
        serve(exchange -> {
          String quoted = exchange.getRequestHeaders().getFirst("Authorization");
          byte[] body =
              ("<Error><Code>" + code + "</Code><Message>" + quoted + "</Message></Error>")
                  .getBytes(UTF_8);
          exchange.sendResponseHeaders(status, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    try (S3Folder folder = open("s3://backups//a/", server.getAddress().getPort())) {
      Throwable refusal = catchThrowable(() -> Files.readAllBytes(folder.path().resolve("END")));
      assertThat(refusal)
          .isInstanceOf(UnavailableException.class)
          .hasMessageStartingWith("s3://backups/a/END cannot be read")
          .hasMessageContaining(status + " " + code);
      assertNamesNoKey(refusal);
    } finally {
      server.stop(0);
    }
  }

  @Test
  void aDownloadThatEndsEarlyIsAnOutageAndNoShortFile() throws IOException {
    HttpServer server =
        serve(exchange -> {
          exchange.sendResponseHeaders(200, 100);
          exchange.getResponseBody().write(new byte[40]);
          exchange.getResponseBody().flush();
          throw new IOException("the server drops the connection");
        });
    S3Folder folder = open("s3://backups", server.getAddress().getPort());
    Path path = folder.path();
    try (folder) {
      assertThatThrownBy(() -> Files.readAllBytes(path.resolve("END")))
          .isInstanceOf(UnavailableException.class);
    } finally {
      server.stop(0);
    }
    assertThatThrownBy(() -> BackupFolder.holdsBackups(path)).hasMessageContaining("is closed");
  }
}
