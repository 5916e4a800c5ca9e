// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.TlsProperties;
import io.kvorum.testkit.tls.TestAuthority.TlsFiles;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** PEM files as people save them are read, and those that cannot be used are refused by name. */
class PemFilesTest {

  private static final TestAuthority AUTHORITY = new TestAuthority("ours");
  private static final X509Bundle HOST = AUTHORITY.certify("kv-1.example");

  @TempDir Path folder;

  @Test
  void filesAreReadAsPeopleAndTheirEditorsSaveThem() throws IOException {
    Map<String, UnaryOperator<String>> habits = new TreeMap<>();
    habits.put("Windows line ends", text -> text.replace("\n", "\r\n"));
    habits.put("text around", text -> "subject=CN = x\nNote: mine\n" + text + "\n-- \nbye\n");
    habits.put("byte-order mark", text -> "\ufeff" + text);
    habits.put("indented, as in YAML", text -> text.replaceAll("(?m)^", "    "));

    habits.put("no line ends", text -> text.replace("\n", " "));
    habits.forEach((habit, change) ->
        assertThat(read(change, StandardCharsets.UTF_8)).as(habit).isEqualTo(99));
    for (Charset charset :
        new Charset[] {
          StandardCharsets.UTF_16, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE
        }) {
      String mark = charset.equals(StandardCharsets.UTF_16) ? "" : "\ufeff";
      assertThat(read(text -> mark + text, charset)).as(charset.name()).isEqualTo(99);
    }
  }

  private long read(UnaryOperator<String> change, Charset charset) {
    TlsFiles files = AUTHORITY.files(folder, HOST);
    for (Path file : new Path[] {files.certificate(), files.key(), files.authorities()}) {
      try {
        Files.write(file, change.apply(Files.readString(file)).getBytes(charset));
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }
    return files.options().daysUntilExpiry();
  }

  @Test
  void keysAreReadInAllTheirForms() throws Exception {
    for (CertificateBuilder.Algorithm algorithm :
        new CertificateBuilder.Algorithm[] {
          CertificateBuilder.Algorithm.rsa2048,
          CertificateBuilder.Algorithm.ecp256,
          CertificateBuilder.Algorithm.ecp384,
          CertificateBuilder.Algorithm.ed25519
        }) {
      X509Bundle host = AUTHORITY.certify(b -> b.algorithm(algorithm), "kv-1.example");
      TlsFiles files = AUTHORITY.files(folder, host);
      assertThat(files.options().daysUntilExpiry()).as("PKCS#8 " + algorithm).isEqualTo(99);
      String old = oldForm(host.getKeyPair());
      if (!old.isEmpty()) {
        TlsFiles.write(files.key(), old);
        assertThat(files.options().daysUntilExpiry()).as("old form " + algorithm).isEqualTo(99);
      }
    }
  }

  /* What openssl genrsa -traditional and openssl ecparam -genkey write. */
  private static String oldForm(KeyPair pair) throws IOException {
    String algorithm = pair.getPrivate().getAlgorithm();
    if (!algorithm.equals("RSA") && !algorithm.equals("EC")) {
      return "";
    }
    PrivateKeyInfo key = PrivateKeyInfo.getInstance(pair.getPrivate().getEncoded());
    byte[] inner = key.parsePrivateKey().toASN1Primitive().getEncoded();
    if (pair.getPrivate() instanceof java.security.interfaces.ECPrivateKey secret) {
      // Java leaves out the curve inside, openssl writes it.
      inner =
          new ECPrivateKey(
                  secret.getParams().getOrder().bitLength(),
                  secret.getS(),
                  key.getPrivateKeyAlgorithm().getParameters())
              .getEncoded();
    }
    String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(inner);
    String label = algorithm + " PRIVATE KEY-----\n";
    return "-----BEGIN " + label + base64 + "\n-----END " + label;
  }

  @Test
  void aChainIsReadInAnyOrder() {
    TlsFiles files = AUTHORITY.files(folder, HOST);
    TlsFiles.write(files.certificate(), AUTHORITY.pem() + HOST.getCertificatePEM());
    TlsFiles.write(files.authorities(), new TestAuthority("other").pem() + AUTHORITY.pem());
    assertThat(files.options().daysUntilExpiry()).isEqualTo(99);
  }

  @Test
  void filesThatCannotBeUsedAreRefusedByName() throws IOException {
    TlsFiles files = AUTHORITY.files(folder, HOST);
    Path missing = folder.resolve("missing.pem");
    refused(() -> TlsOptions.pem(missing, files.key(), files.authorities()), "does not exist");
    refused(() -> TlsOptions.pem(files.certificate(), folder, folder), "is a directory");
    refused(
        () -> TlsOptions.pem(files.key(), files.certificate(), files.authorities()),
        "holds no private key but a CERTIFICATE; are the files given in the order");
    refused(
        () -> TlsOptions.pem(files.key(), files.key(), files.authorities()),
        "holds no certificate but a PRIVATE KEY");

    String key = HOST.getPrivateKeyPEM();
    refusedKey(files, "", "key.pem is empty");
    refusedKey(files, " \r\n", "key.pem is empty");
    refusedKey(files, "hello", "is not PEM");
    refusedKey(files, key.replace("\n", "\\n"), "replace each \\n with a line end");
    for (String dashes : new String[] {"\u2014\u2014-", "-\u2014\u2014", "\u2013"}) {
      Files.writeString(files.key(), key.replace("-----", dashes));
      refused(files::options, "replace its long dashes");
    }
    for (Charset charset : new Charset[] {StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE}) {
      Files.writeString(files.key(), key, charset);
      refused(files::options, "UTF-16 without a byte-order mark");
    }
    refusedKey(files, key.substring(0, 100), "ends before its END line");
    refusedKey(files, key.replaceFirst("\nM..", "\n@@@"), "is damaged in its PRIVATE KEY");
    refusedKey(files, key.replaceFirst("\nM..", "\nAAA"), "damaged, or of a kind");
    refusedKey(files, key.replace("PRIVATE", "ENCRYPTED PRIVATE"), "has a password");
    refusedKey(
        files,
        key.replaceAll("PRIVATE", "RSA PRIVATE")
            .replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\n"),
        "has a password");
    refusedKey(
        files, AUTHORITY.certify("kv-2.example").getPrivateKeyPEM(), "does not belong to the");
    Files.write(files.key(), HOST.getKeyPair().getPrivate().getEncoded());
    refused(files::options, "is a key store or a binary certificate, not PEM");
  }

  private static void refusedKey(TlsFiles files, String key, String why) {
    TlsFiles.write(files.key(), key);
    refused(files::options, why);
  }

  private static void refused(Runnable reading, String why) {
    assertThatThrownBy(reading::run)
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining(why);
  }

  @Test
  void filesAreNamedByOptions() {
    TlsFiles files = AUTHORITY.files(folder, HOST);
    Map<String, String> given = new HashMap<>();
    assertThat(TlsProperties.read("--tls-", given::get)).isEmpty();
    given.put("--tls-cert", " " + files.certificate() + "\n");
    given.put("--tls-ca", files.authorities().toString());
    given.put("--tls-key", " ");
    refused(
        () -> TlsProperties.read("--tls-", given::get),
        "--tls-key is missing: TLS needs three files, --tls-cert, --tls-key, --tls-ca");
    given.put("--tls-key", files.key().toString());
    assertThat(TlsProperties.read("--tls-", given::get))
        .hasValueSatisfying(options -> assertThat(options.daysUntilExpiry()).isEqualTo(99));
    assertThat(TlsProperties.read("--tls-", given::get).orElseThrow().transport().takesPlainText())
        .isFalse();
    given.put("--tls-optional", "True ");
    assertThat(TlsProperties.read("--tls-", given::get).orElseThrow().transport().takesPlainText())
        .isTrue();
    given.put("--tls-optional", "maybe");
    refused(
        () -> TlsProperties.read("--tls-", given::get),
        "--tls-optional is \"maybe\", allowed are true and false");
    given.put("--tls-key", "\0");
    refused(
        () -> TlsProperties.read("--tls-", given::get), "--tls-key is \"\0\", which is no path");
  }

  @Test
  void aReplicaTakesWhatThePropertiesSay() {
    TlsFiles files = AUTHORITY.files(folder, AUTHORITY.certify("127.0.0.1"));
    Path certificate = files.certificate();
    Path key = files.key();
    Path authorities = files.authorities();
    // javadoc: TlsOptions
    TlsOptions tls = TlsOptions.pem(certificate, key, authorities).allowJoin("*.kv.example.com");
    KvNode.Builder replica = KvNode.builder().tls(tls); // and its group, as without TLS
    // javadoc ends
    Map<String, String> given =
        Map.of(
            "kvorum.tls.cert", certificate.toString(),
            "kvorum.tls.key", key.toString(),
            "kvorum.tls.ca", authorities.toString(),
            "kvorum.tls.allow-join", "127.0.0.1");
    Function<String, String> properties = given::get;
    // javadoc: TlsProperties
    TlsProperties.read("kvorum.tls.", properties).ifPresent(replica::tls);
    // javadoc ends
    try (KvNode node = replica.dataDir(folder.resolve("data")).start()) {
      assertThat(node.statistics().certificateEnd()).isPresent();
    }
  }

  @Test
  void managersOfTheApplicationCount() throws Exception {
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(HOST.toKeyStore(new char[0]), new char[0]);
    TrustManager[] trust = {AUTHORITY.trust()};
    assertThat(TlsOptions.managers(keys.getKeyManagers(), trust).daysUntilExpiry()).isEqualTo(99);
    refused(
        () -> TlsOptions.managers(new KeyManager[0], trust),
        "none of the managers is an X509ExtendedKeyManager");
  }

  @Test
  void certificatesThatOthersWouldRefuseAreRefusedAtOnce() {
    Instant now = Instant.now();
    Instant before = now.minus(2, ChronoUnit.DAYS);
    refused(
        b -> b.notBefore(before).notAfter(before.plusSeconds(1)), "\"CN=kv-1\" has expired on ");
    refused(b -> b.notBefore(now.plus(1, ChronoUnit.DAYS)), "is not valid before ");
    refused(CertificateBuilder::addExtendedKeyUsageServerAuth, "for serverAuth and clientAuth");

    TlsFiles files = AUTHORITY.files(folder, new TestAuthority("other").certify("kv-1"));
    refused(
        files::options,
        "\"CN=kv-1\" was issued by \"CN=other\", which is none of the authorities [\"CN=ours\"]");
    files = AUTHORITY.files(folder, new TestAuthority("ours").certify("kv-1"));
    refused(files::options, "another one of the same name");
  }

  private void refused(UnaryOperator<CertificateBuilder> properties, String why) {
    refused(AUTHORITY.files(folder, AUTHORITY.certify(properties, "kv-1"))::options, why);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "links: a symbolic one needs a special right")
  void changedFilesAreReadAgain() throws IOException {
    Path versions = folder.resolve("versions");
    TlsFiles first = AUTHORITY.files(versions.resolve("1"), HOST);
    // As Kubernetes mounts a secret: a link to a link, of which one is swapped.
    Path data = folder.resolve("data");
    Files.createSymbolicLink(data, first.certificate().getParent());
    TlsFiles mounted = new TlsFiles(folder.resolve("mounted"));
    Files.createDirectories(mounted.certificate().getParent());
    for (Path file : new Path[] {mounted.certificate(), mounted.key(), mounted.authorities()}) {
      Files.createSymbolicLink(file, data.resolve(file.getFileName()));
    }
    TlsOptions options = mounted.options();
    assertThat(options.daysUntilExpiry()).isEqualTo(99);

    Instant end = Instant.now().plus(200, ChronoUnit.DAYS).plusSeconds(100);
    X509Bundle renewed = AUTHORITY.certify(b -> b.notAfter(end), "kv-1.example");
    TlsFiles second = AUTHORITY.files(versions.resolve("2"), renewed);
    Path swapped = Files.createSymbolicLink(folder.resolve("new"), second.key().getParent());
    Files.move(swapped, data, StandardCopyOption.REPLACE_EXISTING);
    assertThat(options.daysUntilExpiry()).isEqualTo(200);

    TlsFiles.write(second.key(), HOST.getPrivateKeyPEM());
    assertThat(options.daysUntilExpiry()).as("the key does not fit").isEqualTo(200);
    TlsFiles.write(second.certificate(), HOST.getCertificatePathPEM());
    assertThat(options.daysUntilExpiry()).as("now it does").isEqualTo(99);
  }
}
