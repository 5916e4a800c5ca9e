// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The escapes in the text of a workbook's cell: {@code _x000D_} is the character 0x0D. */
public final class XlsxText {

  private static final HexFormat DIGITS = HexFormat.of().withUpperCase();
  private static final Pattern ESCAPE = Pattern.compile("_x(\\p{XDigit}{4})_");

  /** What may begin an escape, in LibreOffice with fewer digits too, and what XML cannot hold. */
  private static final Pattern TO_ESCAPE =
      Pattern.compile("_(?=[xX]\\p{XDigit})|[\\x00-\\x08\\x0B-\\x1F\\uFFFE\\uFFFF]");

  /** LibreOffice saves escapes that overlap wrongly. It also turns CR LF into LF. */
  private static final Pattern FRAGILE = Pattern.compile("_x\\p{XDigit}{4}");

  private XlsxText() {}

  static String escaped(String text) {
    return TO_ESCAPE
        .matcher(text)
        .replaceAll(found -> "_x" + DIGITS.toHexDigits(found.group().charAt(0)) + "_");
  }

  static String unescaped(String text) {
    return ESCAPE
        .matcher(text)
        .replaceAll(found ->
            Matcher.quoteReplacement(Character.toString(HexFormat.fromHexDigits(found.group(1)))));
  }

  /** Whether a spreadsheet may change this text when it saves the workbook. */
  public static boolean isFragile(String text) {
    return text.indexOf('\r') >= 0 || (text.contains("_x") && FRAGILE.matcher(text).find());
  }
}
