// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files as openssl and keytool write them, whole and damaged. */
@Timeout(300)
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "program: sh and OpenSSL")
class IssuedFilesTest {

  private static final List<String> KINDS =
      List.of(
          "prime256v1",
          "secp384r1",
          "secp521r1",
          "rsa",
          "pkcs1",
          "pss",
          "pss384",
          "ed25519",
          "keytool");
  private static final Pattern BODY =
      Pattern.compile("(?<=-----)[A-Za-z0-9+/=\\s]{40,}(?=-----END)");
  private static final int DAMAGED_FILES = 150;

  @TempDir static Path folder;

  @BeforeAll
  static void issue() throws IOException, InterruptedException {
    String script = Path.of("src/test/resources/issuers.sh").toAbsolutePath().toString();
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    Path output = folder.resolve("output");
    Process issuers =
        new ProcessBuilder("sh", "-e", script, keytool)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    assertThat(issuers.waitFor(4, TimeUnit.MINUTES)).isTrue();
    assumeTrue(issuers.exitValue() != 127, "openssl is not installed");
    assertThat(issuers.exitValue()).as(Files.readString(output, ISO_8859_1)).isZero();
  }

  @Test
  void eachKindOfKeyCompletesAHandshake() throws IOException {
    for (String kind : KINDS) {
      assertThat(connects(options(kind), "kv.test")).as(kind).isTrue();
    }
  }

  @Test
  void aChainOfBothToolsCompletesAHandshake() throws IOException {
    Path all = folder.resolve("all.pem");
    for (String authorities : List.of("root.pem", "trusted.pem", "listed.pem")) {
      assertThat(connects(TlsOptions.pem(all, all, folder.resolve(authorities)), "kv.test"))
          .as(authorities)
          .isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "root.pem, locked.key, root.pem, has a password",
    "root.pem, locked-pkcs1.key, root.pem, has a password",
    "leaf.p12, leaf.p12, root.pem, is a key store",
    "root.pem, rsa.key, trust.jks, is a key store",
    "root.der, rsa.key, root.pem, binary certificate",
    "root.pem, rsa.key, root.p7b, openssl pkcs7 -print_certs",
    "leaf.csr, secp384r1.key, root.pem, is a certificate signing request",
    "leaf.pem, secp384r1.key, root.pem, was issued by \"CN=middle\""
  })
  void otherFilesOfTheToolsAreRefusedWithTheCause(
      String certificate, String key, String authorities, String why) {
    assertThatThrownBy(() ->
            TlsOptions.pem(
                folder.resolve(certificate), folder.resolve(key), folder.resolve(authorities)))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining(why);
  }

  @ParameterizedTest
  @CsvSource({
    "KV.Test, true",
    "kv.test., true",
    "orders_kv_1, true",
    "orders_kv_1., true",
    "kv.1st, true",
    "kv-, true",
    "3f2a, true",
    "kv.2nd, false",
    "[::1], true",
    "orders_kv_2, false",
    "other.test., false"
  })
  void unusualHostNamesAreCompared(String host, boolean fits) throws IOException {
    assertThat(options("prime256v1").transport().tls().flaw(host).isEmpty()).isEqualTo(fits);
    assertThat(connects(options("prime256v1"), host)).isEqualTo(fits);
  }

  /** The seed repeats the damage. The keys are new in each run, so a failure shows the file. */
  @Test
  void damagedFilesAreReadOrRefusedWithAReason() throws IOException {
    Random random = new Random(Seeds.of(IssuedFilesTest.class));
    int refused = 0;
    for (int i = 0; i < DAMAGED_FILES; i++) {
      Path[] files = files(KINDS.get(random.nextInt(KINDS.size())));
      int which = random.nextInt(files.length);
      String damaged = damage(Files.readString(files[which], ISO_8859_1), random);
      files[which] = Files.writeString(folder.resolve("damaged"), damaged, ISO_8859_1);
      try {
        var _ = TlsOptions.pem(files[0], files[1], files[2]);
      } catch (InvalidArgumentException e) {
        refused++;
      } catch (RuntimeException e) {
        throw new AssertionError("file " + which + ":\n" + damaged, e);
      }
    }
    assertThat(refused).isGreaterThan(DAMAGED_FILES / 2);
  }

  /* In the text, or in the DER inside it. */
  private static String damage(String pem, Random random) {
    if (random.nextInt(4) == 0) {
      return new String(damage(pem.getBytes(ISO_8859_1), random), ISO_8859_1);
    }
    return BODY.matcher(pem)
        .replaceFirst(body ->
            Base64.getEncoder()
                .encodeToString(damage(Base64.getMimeDecoder().decode(body.group()), random)));
  }

  private static byte[] damage(byte[] bytes, Random random) {
    int at = random.nextInt(1 + random.nextInt(bytes.length)); // tags and lengths come early
    switch (random.nextInt(4)) {
      case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
      case 1 -> bytes[at] = (byte) (0x80 + random.nextInt(6)); // begins a long length
      case 2 -> bytes[at] = 0;
      default -> {
        return Arrays.copyOf(bytes, at);
      }
    }
    return bytes;
  }

  /* To a server on loopback that is taken for this host. */
  private static boolean connects(TlsOptions options, String host) throws IOException {
    Transport transport = options.allowJoin().transport();
    Server server =
        transport
            .secure(
                NettyServerBuilder.forAddress(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                0)
            .handshakeTimeout(1, TimeUnit.MINUTES)
            .build()
            .start();
    ManagedChannel channel =
        Dialling.begin(
                NettyChannelBuilder.forAddress(server.getListenSockets().get(0)),
                transport.dialling().to(host))
            .overrideAuthority(host + ":" + server.getPort())
            .build();
    try {
      Set<ConnectivityState> ends =
          Set.of(ConnectivityState.READY, ConnectivityState.TRANSIENT_FAILURE);
      return await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> channel.getState(true), ends::contains)
          == ConnectivityState.READY;
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  private static TlsOptions options(String kind) {
    Path[] files = files(kind);
    return TlsOptions.pem(files[0], files[1], files[2]);
  }

  private static Path[] files(String kind) {
    Path certificate = folder.resolve(kind + ".pem");
    return new Path[] {certificate, folder.resolve(kind + ".key"), certificate};
  }
}
