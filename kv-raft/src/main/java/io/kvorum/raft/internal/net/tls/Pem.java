// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.api.InvalidArgumentException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parts of a PEM file: base64 between two lines that name it. People and their editors leave
 * text around the parts, a byte-order mark, Windows line ends, UTF-16, indentation, long dashes, or
 * {@code \n} in the place of line ends; all of that is read.
 */
final class Pem {

  private static final int LONGEST = 4 << 20;
  private static final String DASH = "[-\u2010-\u2015]";
  private static final String DASHES = DASH + "++";

  /* The bound keeps the search linear in a long line of dashes. */
  private static final String OPENING = DASH + "{1,80}+";

  private static final Pattern PART =
      Pattern.compile(
          DASH + " *BEGIN ([A-Z0-9 ]+?) *" + DASHES + "(.*?)" + OPENING + " *END \\1 *" + DASH,
          Pattern.DOTALL);
  private static final Pattern SPACE = Pattern.compile("[\\s\u00a0\u200b\ufeff]+");

  private Pem() {}

  /**
   * @param label what the part is, for example {@code CERTIFICATE}
   * @param header lines before the base64 that old programs write
   */
  record Part(String label, String header, byte[] content) {}

  /**
   * The parts of a file, at least one.
   *
   * @param what names the file in messages
   * @throws InvalidArgumentException if the file cannot be read, or holds no part; the message
   *     names why
   */
  static List<Part> read(Path file, String what) {
    byte[] bytes = bytes(file, what);
    String text = text(bytes).replace("\\r", "").replace("\\n", "\n");
    if (SPACE.matcher(text).replaceAll("").isEmpty()) {
      throw new InvalidArgumentException(what + " " + file + " is empty");
    }
    List<Part> parts = new ArrayList<>();
    Matcher found = PART.matcher(text);
    while (found.find()) {
      parts.add(part(found.group(1), found.group(2), file, what));
    }
    if (parts.isEmpty()) {
      throw new InvalidArgumentException(what + " " + file + " " + insteadOfPem(bytes, text));
    }
    return parts;
  }

  private static Part part(String label, String body, Path file, String what) {
    int colon = body.lastIndexOf(':');
    int end = colon < 0 ? -1 : body.indexOf('\n', colon);
    String header = end < 0 ? "" : body.substring(0, end);
    String base64 = SPACE.matcher(body.substring(header.length())).replaceAll("");
    try {
      return new Part(label, header, Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      throw new InvalidArgumentException(
          what + " " + file + " is damaged in its " + label + " block; copy the file again");
    }
  }

  private static String insteadOfPem(byte[] bytes, String text) {
    if (text.contains("BEGIN ")) {
      return "ends before its END line; copy the whole file";
    }
    boolean binary = bytes[0] == 0x30 || bytes[0] == (byte) 0xfe;
    return binary
        ? "is a key store or a binary certificate, not PEM; convert it with openssl"
            + " pkcs12 or openssl x509 -inform der"
        : "is not PEM: it has no line -----BEGIN ...-----";
  }

  private static byte[] bytes(Path file, String what) {
    String problem;
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(LONGEST + 1);
      if (bytes.length <= LONGEST) {
        return bytes;
      }
      problem = "is too long for a PEM file";
    } catch (NoSuchFileException e) {
      problem = "does not exist";
    } catch (AccessDeniedException e) {
      problem = "cannot be read: this process lacks the permission"; // or, on Windows, a directory
    } catch (IOException e) {
      problem = "cannot be read: " + e.getMessage();
    }
    throw new InvalidArgumentException(
        what + " " + file + " " + (Files.isDirectory(file) ? "is a directory" : problem));
  }

  private static String text(byte[] bytes) {
    Charset charset = StandardCharsets.UTF_8;
    if (bytes.length >= 2) {
      int first = (bytes[0] & 0xff) << 8 | (bytes[1] & 0xff);
      if (first == 0xfffe || (first != 0 && (first & 0xff) == 0)) {
        charset = StandardCharsets.UTF_16LE;
      } else if (first == 0xfeff || (first != 0 && first >> 8 == 0)) {
        charset = StandardCharsets.UTF_16BE;
      }
    }
    return new String(bytes, charset);
  }
}
