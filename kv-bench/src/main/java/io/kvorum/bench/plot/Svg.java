// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.plot;

import java.util.Locale;

/** The text of a drawing. Written by hand: a drawing library needs the fonts of the machine. */
final class Svg {

  private final StringBuilder lines = new StringBuilder();

  /** Adds one line of markup. The caller escapes the arguments. */
  @SuppressWarnings("AnnotateFormatMethod")
  void add(String format, Object... arguments) {
    lines.append(String.format(Locale.ROOT, format, arguments)).append('\n');
  }

  void text(double x, double y, String anchor, String text) {
    text(x, y, anchor, "", text);
  }

  /** Adds a text with further attributes, such as a colour. */
  void text(double x, double y, String anchor, String style, String text) {
    add(
        "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\" %s>%s</text>",
        x, y, anchor, style, Html.escape(text));
  }

  void stroke(double x1, double y1, double x2, double y2, String colour) {
    add(
        "<line x1=\"%.1f\" y1=\"%.1f\" x2=\"%.1f\" y2=\"%.1f\" stroke=\"%s\"/>",
        x1, y1, x2, y2, colour);
  }

  /** The drawing, with its closing tag. */
  String end() {
    return lines + "</svg>\n";
  }
}
