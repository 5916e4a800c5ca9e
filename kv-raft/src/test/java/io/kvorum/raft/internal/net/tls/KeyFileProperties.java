// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.InvalidArgumentException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterProperty;

/** The readers of PEM and DER take any bytes: they read them, or refuse them by the file's name. */
class KeyFileProperties {

  /** An EC key of P-256 in the form of OpenSSL, whose secret number is 7. */
  private static final byte[] KEY =
      HexFormat.of().parseHex("30310201010420" + "00".repeat(31) + "07a00a06082a8648ce3d030107");

  private static final List<String> LABELS =
      List.of("EC PRIVATE KEY", "RSA PRIVATE KEY", "PRIVATE KEY");
  private static final List<String> PIECES =
      List.of(
          "-----BEGIN A-----",
          "-----END A-----",
          "-----END B-----",
          "-",
          "\n",
          "\\n",
          "\r",
          " ",
          ":",
          "QUJD",
          "QQ==",
          "=",
          "\0",
          "\u00ff\u00fe",
          "0");

  private final Path file = Files.createTempFile("key", ".pem");

  KeyFileProperties() throws IOException {}

  @AfterProperty
  void delete() throws IOException {
    Files.delete(file);
  }

  @Example
  void theWholeKeyIsRead() throws IOException {
    write(pem("EC PRIVATE KEY", KEY));
    assertThat(((ECPrivateKey) PrivateKeys.read(file)).getS()).isEqualTo(7);
  }

  @Property
  void damagedDerIsReadOrRefused(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    byte[] der = KEY.clone();
    for (int i = random.nextInt(3); i >= 0; i--) {
      int longLength = 0x80 + random.nextInt(6);
      der[random.nextInt(der.length)] =
          (byte) (random.nextBoolean() ? longLength : random.nextInt());
    }
    int length = random.nextInt(4) == 0 ? random.nextInt(300) : der.length;
    write(pem(LABELS.get(random.nextInt(LABELS.size())), Arrays.copyOf(der, length)));
    try {
      assertThat(PrivateKeys.read(file).getAlgorithm()).isEqualTo("EC");
    } catch (InvalidArgumentException e) {
      assertThat(e).hasMessageContainingAll(file.toString(), "damaged");
    }
  }

  @Property
  void anyTextIsReadOrRefused(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    StringBuilder text = new StringBuilder(random.nextBoolean() ? PIECES.get(0) : "");
    for (int i = random.nextInt(8); i > 0; i--) {
      text.append(PIECES.get(random.nextInt(PIECES.size())));
    }
    write(text + (random.nextBoolean() ? PIECES.get(1) : ""));
    try {
      assertThat(Pem.read(file, "the file"))
          .isNotEmpty()
          .allMatch(part -> part.label().equals("A"));
    } catch (InvalidArgumentException e) {
      assertThat(e).hasMessageStartingWith("the file " + file);
    }
  }

  @Property(tries = 200)
  void anyContentComesBack(@ForAll byte[] first, @ForAll byte[] second) throws IOException {
    write("subject: x\n" + pem("A", first) + "issuer: y\r\n" + pem("B 2", second));
    assertThat(Pem.read(file, "the file")).map(Pem.Part::content).containsExactly(first, second);
  }

  private static String pem(String label, byte[] content) {
    String base64 = Base64.getMimeEncoder().encodeToString(content);
    return "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n";
  }

  private void write(String text) throws IOException {
    Files.writeString(file, text, ISO_8859_1);
  }
}
