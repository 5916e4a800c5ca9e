// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.plot;

import java.util.List;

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
    Svg svg = new Svg();
    svg.add(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\""
            + " font-family=\"sans-serif\" font-size=\"13\">",
        WIDTH, bottom + 30);
    svg.add("<rect width=\"100%%\" height=\"100%%\" fill=\"white\"/>");
    svg.text(WIDTH / 2.0, 24, "middle", Svg.BOLD, title);
    for (int power = lowestPower(); power <= highestPower(); power++) {
      double x = x(Math.pow(2, power));
      svg.stroke(x, TOP, x, bottom, power == 0 ? "black" : "#dddddd");
      String tick = (power < 0 ? "1/" : "") + (1L << Math.abs(power));
      svg.text(x, bottom + 18, "middle", tick);
    }
    int y = TOP - ROW / 2;
    String group = "";
    for (Bar bar : bars) {
      if (!bar.group().equals(group)) {
        group = bar.group();
        y += ROW;
        svg.text(LEFT - 10, y + 4, "end", Svg.BOLD, group);
      }
      y += ROW;
      draw(svg, bar, y);
    }
    return svg.end();
  }

  private void draw(Svg svg, Bar bar, int y) {
    svg.text(LEFT - 10, y + 4, "end", bar.name());
    svg.add(
        "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\"/>",
        x(Math.min(1, bar.ratio())),
        y - BAR / 2,
        Math.abs(x(bar.ratio()) - x(1)),
        BAR,
        bar.ratio() < 1 ? LOSS : WIN);
    svg.stroke(x(bar.lowest()), y, x(bar.highest()), y, "black");
    svg.text(x(Math.max(1, bar.highest())) + 6, y + 4, "start", bar.label());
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
}
