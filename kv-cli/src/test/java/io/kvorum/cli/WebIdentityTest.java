// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv} in a pod that has a token instead of keys. One server plays both STS and S3. */
@Tag("slow")
@Timeout(200)
class WebIdentityTest {

  private static final String KEYS =
      """
      <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>LENT</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
      <SessionToken>session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
      """;

  @Test
  void aTokenIsExchangedAndTheBucketIsNamedInThePath(@TempDir Path dir) throws Exception {
    List<String> requests = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          if (new String(exchange.getRequestBody().readAllBytes(), UTF_8)
              .contains("WebIdentityToken=pod")) {
            exchange.sendResponseHeaders(200, KEYS.length());
            exchange.getResponseBody().write(KEYS.getBytes(UTF_8));
          } else {
            requests.add(
                exchange.getRequestURI()
                    + " "
                    + exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(403, -1);
          }
          exchange.close();
        });
    server.start();
    ProcessBuilder kv =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Duser.home=" + dir,
                "-cp",
                System.getProperty("java.class.path"),
                Kv.class.getName(),
                "backups",
                "list",
                "s3://backups/orders")
            .redirectErrorStream(true);
    kv.environment().clear();
    kv.environment().put("AWS_EC2_METADATA_DISABLED", "true");
    kv.environment().put("AWS_ENDPOINT_URL", "http://localhost:" + server.getAddress().getPort());
    kv.environment().put("AWS_REGION", "eu-west-1");
    kv.environment().put("AWS_ROLE_ARN", "arn:aws:iam::000000000000:role/made-up");
    kv.environment()
        .put(
            "AWS_WEB_IDENTITY_TOKEN_FILE",
            Files.writeString(dir.resolve("token"), "pod").toString());
    Process process = kv.start();
    try {
      assertThat(new String(process.getInputStream().readAllBytes(), UTF_8)).contains("403");
      assertThat(requests)
          .isNotEmpty()
          .allMatch(request -> request.matches("/backups\\?.*prefix=orders%2F .*=LENT/.*"));
    } finally {
      process.destroyForcibly();
      server.stop(0);
    }
  }
}
