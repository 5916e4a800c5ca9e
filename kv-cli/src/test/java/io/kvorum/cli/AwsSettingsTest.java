// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The kv command with the settings that the AWS SDK finds by itself. */
@Tag("slow")
@Timeout(200)
class AwsSettingsTest {

  private static final String KEYS =
      """
      <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>LENT</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
      <SessionToken>session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
      """;

  private static final String OWN_KEYS = "aws_access_key_id=a\naws_secret_access_key=b\n";

  @TempDir Path dir;
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final String url = "http://localhost:" + server.getAddress().getPort();

  AwsSettingsTest() throws IOException {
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
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void aTokenIsExchangedAndTheBucketIsNamedInThePath() throws IOException {
    String token = Files.writeString(dir.resolve("token"), "pod").toString();

    assertThat(
            list(
                "",
                Map.of(
                    "AWS_ENDPOINT_URL",
                    url,
                    "AWS_ROLE_ARN",
                    "arn:aws:iam::000000000000:role/made-up",
                    "AWS_WEB_IDENTITY_TOKEN_FILE",
                    token)))
        .contains("403");
    assertThat(requests)
        .isNotEmpty()
        .allMatch(request -> request.matches("/backups\\?.*prefix=orders%2F .*=LENT/.*"));
  }

  @Test
  void theEndpointOfAProfileHasTheBucketInThePath() throws IOException {
    assertThat(list(OWN_KEYS + "endpoint_url=" + url, Map.of())).contains("403");
    assertThat(requests).isNotEmpty().allMatch(request -> request.startsWith("/backups?"));
  }

  @Test
  void theProxyOfTheEnvironmentIsUsedExceptForItsExcludedHosts() throws IOException {
    String profile = OWN_KEYS + "endpoint_url=http://store.test";

    assertThat(list(profile, Map.of("HTTP_PROXY", url, "NO_PROXY", "store.test")))
        .contains("unknown host store.test");
    assertThat(requests).isEmpty();
    assertThat(list(profile, Map.of("HTTP_PROXY", url))).contains("403");
    assertThat(requests)
        .isNotEmpty()
        .allMatch(request -> request.startsWith("http://store.test/backups?"));
  }

  @Test
  void aProfileWithSingleSignOnIsToldTheWayOut() throws IOException {
    String profile =
        "sso_start_url="
            + url
            + "\nsso_region=eu-west-1\nsso_account_id=000000000000\nsso_role_name=made-up\nendpoint_url="
            + url;

    assertThat(list(profile, Map.of()))
        .contains("single sign-on", "aws configure export-credentials");
  }

  /** The output of kv backups list. Its JVM knows no host but localhost. */
  private String list(String profile, Map<String, String> environment) throws IOException {
    Path config =
        Files.writeString(dir.resolve("config"), "[default]\nregion=eu-west-1\n" + profile);
    ProcessBuilder kv =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Duser.home=" + dir,
                "-Djdk.net.hosts.file="
                    + Files.writeString(dir.resolve("hosts"), "127.0.0.1 localhost\n"),
                "-cp",
                System.getProperty("java.class.path"),
                Kv.class.getName(),
                "backups",
                "list",
                "s3://backups/orders")
            .redirectErrorStream(true);
    kv.environment().clear();
    kv.environment().put("AWS_EC2_METADATA_DISABLED", "true");
    kv.environment().put("AWS_CONFIG_FILE", config.toString());
    kv.environment().putAll(environment);
    Process process = kv.start();
    try {
      return new String(process.getInputStream().readAllBytes(), UTF_8);
    } finally {
      process.destroyForcibly();
    }
  }
}
