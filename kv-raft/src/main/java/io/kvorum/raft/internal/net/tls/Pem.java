// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import io.kvorum.api.InvalidArgumentException;
import java.io.IOException;
import java.io.InputStream;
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
 * text around the parts, a byte-order mark, Windows line ends or indentation; all of that is read.
 */
final class Pem {

  private static final int LONGEST = 4 << 20;
  private static final Pattern PART =
      Pattern.compile(
          "- *BEGIN ([A-Z0-9 ]+?) *-++(.*?)-{1,80}+ *END \\1 *-", // the bound keeps it linear
          Pattern.DOTALL);
  private static final Pattern LONG_DASH = Pattern.compile("[\u2010-\u2015]");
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
    boolean hasMark = bytes.length > 1 && (bytes[0] & bytes[1] & 0xfe) == 0xfe; // of UTF-16
    String text = new String(bytes, hasMark ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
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
          what + " " + file + " is damaged in its " + label + " block; " + remedy(body));
    }
  }

  private static String remedy(String text) {
    if (text.contains("\\n")) {
      return "replace each \\n with a line end";
    }
    return LONG_DASH.matcher(text).find()
        ? "replace its long dashes with five hyphens each"
        : "copy the whole file again";
  }

  private static String insteadOfPem(byte[] bytes, String text) {
    if (text.contains("BEGIN ")) {
      return "ends before its END line, or has a damaged one; " + remedy(text);
    } else if (bytes[0] == 0x30 || (bytes[0] == (byte) 0xfe && text.charAt(0) == '\ufffd')) {
      return "is a key store or a binary certificate, not PEM; convert it with openssl"
          + " pkcs12 or openssl x509 -inform der";
    }
    return text.indexOf('\0') >= 0
        ? "has zero bytes, as UTF-16 without a byte-order mark does; save it as UTF-8"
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
}
