// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.raft.TlsOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The script of the guide makes certificates that replicas take. */
@Timeout(60)
class CertificatesGuideTest {

  private static final Path SCRIPT = Path.of("src/test/resources/guide/certificates.sh");
  private static final Pattern SHOWN =
      Pattern.compile("<!-- code: certificates.sh -->\n```sh\n(.*?)```\n", Pattern.DOTALL);

  @TempDir Path folder;

  @Test
  void eachHostGetsACertificate() throws Exception {
    assumeTrue(run("openssl", "version") == 0, "openssl is not installed");
    assertThat(run("sh", "-e", SCRIPT.toAbsolutePath().toString())).isZero();
    for (int i = 1; i <= 3; i++) {
      String host = "kv-" + i + ".example.com";
      TlsOptions options =
          TlsOptions.pem(
              folder.resolve(host + ".pem"),
              folder.resolve(host + ".key"),
              folder.resolve("ca.pem"));
      assertThat(options.daysUntilExpiry()).isEqualTo(364);
      assertThat(options.transport().tls().flaw(host)).isEmpty();
    }
  }

  private int run(String... command) throws InterruptedException {
    try {
      Process process =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(folder.resolve("output").toFile())
              .start();
      assertThat(process.waitFor(50, TimeUnit.SECONDS)).isTrue();
      return process.exitValue();
    } catch (IOException e) {
      return -1; // no such program
    }
  }

  @Test
  void thePagesShowThisScript() throws IOException {
    for (Path page : GuideSnippets.pages()) {
      Matcher shown = SHOWN.matcher(Files.readString(page));
      while (shown.find()) {
        assertThat(shown.group(1)).as("%s", page).isEqualTo(Files.readString(SCRIPT));
      }
    }
  }
}
