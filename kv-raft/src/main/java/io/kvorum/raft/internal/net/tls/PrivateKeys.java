// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.api.InvalidArgumentException;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;

/**
 * Finds the private key in a PEM file: in PKCS#8, which Java reads, or in one of the two older
 * forms of OpenSSL, which are what PKCS#8 has inside.
 */
final class PrivateKeys {

  private static final String WHAT = "the key file";
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

  private static final int SEQUENCE = 0x30;
  private static final int OCTETS = 0x04;
  private static final int PARAMETERS = 0xa0;
  private static final byte[] VERSION_0 = {2, 1, 0};
  private static final byte[] RSA = {
    0x30, 0x0d, 6, 9, 0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 0x0d, 1, 1, 1, 5, 0
  };
  private static final byte[] EC = {6, 7, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 2, 1};

  private PrivateKeys() {}

  /**
   * @throws InvalidArgumentException if the file has no key that can be read without a password
   */
  static PrivateKey read(Path file) {
    List<Pem.Part> parts = Pem.read(file, WHAT);
    for (Pem.Part part : parts) {
      if (part.label().endsWith("PRIVATE KEY")) {
        return key(part, file);
      }
    }
    throw new InvalidArgumentException(
        WHAT
            + " "
            + file
            + " holds no private key but a "
            + parts.get(0).label()
            + "; are the files given in the order certificate, key, authorities?");
  }

  private static PrivateKey key(Pem.Part part, Path file) {
    if (part.label().startsWith("ENCRYPTED") || part.header().contains("ENCRYPTED")) {
      throw new InvalidArgumentException(
          WHAT
              + " "
              + file
              + " has a password; save an unencrypted copy that only this process can read:"
              + " openssl pkey -in "
              + file.getFileName()
              + " -out plain.pem");
    }
    byte[] content = part.content();
    try {
      if (part.label().startsWith("RSA")) {
        content = der(SEQUENCE, VERSION_0, RSA, der(OCTETS, content));
      } else if (part.label().startsWith("EC")) {
        byte[] algorithm = der(SEQUENCE, EC, curve(content));
        content = der(SEQUENCE, VERSION_0, algorithm, der(OCTETS, content));
      }
    } catch (IndexOutOfBoundsException e) {
      content = new byte[0]; // cut off in the middle
    }
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(content));
      } catch (InvalidKeySpecException | NoSuchAlgorithmException | RuntimeException e) {
        // Not a key of this algorithm. Java refuses some damage with unchecked exceptions.
      }
    }
    throw new InvalidArgumentException(
        WHAT
            + " "
            + file
            + " holds a "
            + part.label()
            + " that is damaged, or of a kind that this JVM does not support; RSA, EC and"
            + " Ed25519 are supported");
  }

  /* The identifier of the curve: the field of the key with the tag PARAMETERS. */
  private static byte[] curve(byte[] key) {
    int at = start(key, 0);
    while ((key[at] & 0xff) != PARAMETERS) {
      at = start(key, at) + length(key, at);
    }
    byte[] curve = new byte[length(key, at)];
    System.arraycopy(key, start(key, at), curve, 0, curve.length);
    return curve;
  }

  /* Where the content of the field begins that is at this place. */
  private static int start(byte[] der, int at) {
    return at + 2 + (der[at + 1] >= 0 ? 0 : der[at + 1] & 0x7f);
  }

  private static int length(byte[] der, int at) {
    int length = 0;
    for (int i = der[at + 1] >= 0 ? at + 1 : at + 2; i < start(der, at); i++) {
      length = length << 8 | (der[i] & 0xff);
    }
    if (length < 0 || length > der.length) {
      throw new IndexOutOfBoundsException(length);
    }
    return length;
  }

  private static byte[] der(int tag, byte[]... parts) {
    int length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(length + 4);
    out.write(tag);
    if (length > 0x7f) { // DER allows only the shortest form
      int bytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
      out.write(0x80 | bytes);
      for (int i = bytes - 1; i > 0; i--) {
        out.write(length >> (i * Byte.SIZE));
      }
    }
    out.write(length);
    for (byte[] part : parts) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }
}
