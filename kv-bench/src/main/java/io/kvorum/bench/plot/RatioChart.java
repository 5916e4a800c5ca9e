// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.plot;

import java.util.List;
import java.util.Locale;

/**
 * A chart of ratios as an SVG file. Each bar begins at 1 on a logarithmic scale, so a loss points
 * left and is as long as the same win.
 */
public record RatioChart(String title, List<Bar> bars) {

  private static final int WIDTH = 820;
  private static final int LEFT = 320;
  private static final int RIGHT = WIDTH - 50;
  private static final int TOP = 40;
  private static final int ROW = 22;
  private static final int BAR = 14;
  private static final String WIN = "#4878a8";
  private static final String LOSS = "#e08a3c";

  /**
   * One positive ratio, with its range.
   *
   * @param group the heading of neighbouring bars
   * @param label the ratio as text
   */
  public record Bar(
      String group, String name, String label, double ratio, double lowest, double highest) {}

  /** The text of the file. */
  public String svg() {
    long groups = bars.stream().map(Bar::group).distinct().count();
    int bottom = TOP + ROW * (bars.size() + (int) groups) + ROW / 2;
    StringBuilder svg = new StringBuilder();
    line(
        svg,
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\""
            + " font-family=\"sans-serif\" font-size=\"13\">",
        WIDTH,
        bottom + 30);
    line(svg, "<rect width=\"100%%\" height=\"100%%\" fill=\"white\"/>");
    text(svg, WIDTH / 2.0, 24, "middle", "bold", title);
    for (int power = lowestPower(); power <= highestPower(); power++) {
      double x = x(Math.pow(2, power));
      stroke(svg, x, TOP, x, bottom, power == 0 ? "black" : "#dddddd");
      String tick = (power < 0 ? "1/" : "") + (1L << Math.abs(power));
      text(svg, x, bottom + 18, "middle", "normal", tick);
    }
    int y = TOP - ROW / 2;
    String group = "";
    for (Bar bar : bars) {
      if (!bar.group().equals(group)) {
        group = bar.group();
        y += ROW;
        text(svg, LEFT - 10, y + 4, "end", "bold", group);
      }
      y += ROW;
      draw(svg, bar, y);
    }
    return svg.append("</svg>\n").toString();
  }

  private void draw(StringBuilder svg, Bar bar, int y) {
    text(svg, LEFT - 10, y + 4, "end", "normal", bar.name());
    line(
        svg,
        "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\"/>",
        x(Math.min(1, bar.ratio())),
        y - BAR / 2,
        Math.abs(x(bar.ratio()) - x(1)),
        BAR,
        bar.ratio() < 1 ? LOSS : WIN);
    stroke(svg, x(bar.lowest()), y, x(bar.highest()), y, "black");
    text(svg, x(Math.max(1, bar.highest())) + 6, y + 4, "start", "normal", bar.label());
  }

  private int lowestPower() {
    return (int) Math.floor(log2(bars.stream().mapToDouble(Bar::lowest).reduce(0.5, Math::min)));
  }

  private int highestPower() {
    return (int) Math.ceil(log2(bars.stream().mapToDouble(Bar::highest).reduce(2, Math::max)));
  }

  private double x(double ratio) {
    return LEFT + (RIGHT - LEFT) * (log2(ratio) - lowestPower()) / (highestPower() - lowestPower());
  }

  private static double log2(double value) {
    return Math.log(value) / Math.log(2);
  }

  private static void stroke(
      StringBuilder svg, double x1, int y1, double x2, int y2, String colour) {
    line(
        svg,
        "<line x1=\"%.1f\" y1=\"%d\" x2=\"%.1f\" y2=\"%d\" stroke=\"%s\"/>",
        x1,
        y1,
        x2,
        y2,
        colour);
  }

  private static void text(
      StringBuilder svg, double x, int y, String anchor, String weight, String text) {
    line(
        svg,
        "<text x=\"%.1f\" y=\"%d\" text-anchor=\"%s\" font-weight=\"%s\">%s</text>",
        x,
        y,
        anchor,
        weight,
        Html.escape(text));
  }

  private static void line(StringBuilder svg, String format, Object... arguments) {
    svg.append(String.format(Locale.ROOT, format, arguments)).append('\n');
  }
}
