// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.util.Comparator.comparingDouble;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The README's table: some fixed loads of the results page, and the load with its lowest ratio,
 * each in the default and in the recommended settings. They are read from that page, because a
 * table may have no saved results.
 */
final class Headlines {

  private static final List<Load> FIXED =
      List.of(
          new Load(PagePart.TABLES_STANDARD, PageRow.ROW_BY_KEY.title()),
          new Load(PagePart.TABLES_STANDARD, PageRow.TATP.title()),
          new Load(PagePart.TABLES_STANDARD, PageRow.TPCC.title()),
          new Load(PagePart.TABLES_STANDARD, PageRow.JOBS.title()),
          new Load(PagePart.ETCD, PageRow.PUT.title()),
          new Load(PagePart.RHEAKV, PageRow.PUT.title()),
          new Load(PagePart.COLD, PageRow.COLD_WRITE.title()));

  private static final Pattern MEDIAN = Pattern.compile("([0-9][0-9,.]*) [(]");

  private final MarkedDocument page;

  /** Of all tables that have a peer. */
  private final List<Row> rows = new ArrayList<>();

  private record Load(PagePart part, String title) {}

  private record Row(Load load, boolean isRecommended, String rate, String ratio) {}

  Headlines(MarkedDocument page) {
    this.page = page;
    for (PagePart part : PagePart.values()) {
      if (conditions(part).isPresent()) {
        PageTable.rows(page.block(part.toString())).forEach(cells -> add(part, cells));
      }
    }
  }

  private static Optional<String> conditions(PagePart part) {
    return switch (part) {
      case TABLES_STANDARD -> link("with delays", "with-delays");
      case TABLES -> link("on loopback", "on-loopback");
      case COLD -> link("on cold data", "cold-data");
      case WHOLE -> link("on a whole table", "whole-tables");
      case ETCD -> link("with delays", "compared-with-etcd");
      case RHEAKV -> link("with delays", "compared-with-rheakv");
      case SYNC_MODES, APPLY -> Optional.empty();
    };
  }

  private static Optional<String> link(String text, String section) {
    return Optional.of("[" + text + "](" + Page.FILE + "#" + section + ")");
  }

  private void add(PagePart part, List<String> cells) {
    String title = cells.get(0);
    if (median(cells.get(3)).isPresent()) {
      rows.add(
          new Row(
              new Load(part, title.replace(PageRow.RECOMMENDED, "")),
              title.endsWith(PageRow.RECOMMENDED),
              median(cells.get(1)).orElseThrow(),
              cells.get(3)));
    }
  }

  String table() {
    Set<Load> chosen = new LinkedHashSet<>(FIXED);
    rows.stream()
        .min(comparingDouble(Headlines::medianRatio))
        .map(Row::load)
        .ifPresent(chosen::add);
    PageTable table =
        new PageTable(
            "load",
            "compared with",
            "defaults: a second",
            "ratio",
            "recommended: a second",
            "ratio",
            "release");
    for (Load load : chosen) {
      Optional<Row> defaults = row(load, false);
      Optional<Row> recommended = row(load, true);
      table.row(
          load.title,
          load.part.peer().title() + ", " + conditions(load.part).orElseThrow(),
          defaults.map(Row::rate),
          defaults.map(Row::ratio),
          recommended.map(Row::rate),
          recommended.map(Row::ratio),
          PageResults.Origin.releaseIn(page.block(load.part.toString())));
    }
    return table.toString();
  }

  private Optional<Row> row(Load load, boolean isRecommended) {
    return rows.stream()
        .filter(row -> row.load.equals(load) && row.isRecommended == isRecommended)
        .findFirst();
  }

  private static double medianRatio(Row row) {
    return Double.parseDouble(median(row.ratio).orElseThrow().replace(",", ""));
  }

  /** The median of a printed {@link Spread}; empty for a dash. */
  private static Optional<String> median(String cell) {
    Matcher found = MEDIAN.matcher(cell);
    return found.find() ? Optional.of(found.group(1)) : Optional.empty();
  }
}
