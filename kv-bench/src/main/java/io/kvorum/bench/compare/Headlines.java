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
import java.util.stream.Stream;

/**
 * The README's table: some fixed rows of the results page, and the row with its lowest ratio. They
 * are read from that page, because the tables of earlier releases have no saved results.
 */
final class Headlines {

  /** A row's titles, in the order of preference. Like the README's example, it has local reads. */
  private static final List<List<String>> FIXED =
      List.of(
          List.of(PageRow.ROW_BY_KEY.title(true)),
          List.of(PageRow.YCSB_B.title(true)),
          List.of(PageRow.TATP.title(true)),
          List.of(PageRow.MANY_PUTS.title(true)),
          List.of(PageRow.PUT.title(true)),
          List.of(PageRow.TPCC.title(true), PageRow.TPCC.title(false)));

  private static final Pattern MEDIAN = Pattern.compile("([0-9][0-9,.]*) [(]");

  /** Of all tables that have a peer. The fairer of two rows with the same title comes first. */
  private final List<Row> rows = new ArrayList<>();

  private record Row(String title, String rate, String ratio, String peer, String release) {}

  Headlines(MarkedDocument page) {
    add(page, PagePart.STANDARD, "RheaKV, [with delays, in `nowal`](%s#the-standard-case)");
    add(page, PagePart.TABLES_STANDARD, "PostgreSQL, [with delays](%s#with-delays)");
    add(page, PagePart.TABLES, "PostgreSQL, [on loopback](%s#on-loopback)");
    add(page, PagePart.LISTS, "PostgreSQL, [on lists](%s#lists-compared-with-postgresql)");
  }

  private void add(MarkedDocument page, PagePart part, String peer) {
    String block = page.block(part.toString());
    for (List<String> cells : PageTable.rows(block)) {
      String ratio = cells.get(3);
      if (median(ratio).isPresent()) {
        String unit = part == PagePart.LISTS ? " ms" : " a second";
        rows.add(
            new Row(
                cells.get(0),
                median(cells.get(1)).orElseThrow() + unit,
                ratio,
                peer.replace("%s", Page.FILE),
                PageResults.Origin.releaseIn(block).orElse("-")));
      }
    }
  }

  String table() {
    Set<Row> chosen = new LinkedHashSet<>();
    for (List<String> titles : FIXED) {
      titles.stream().flatMap(this::withTitle).findFirst().ifPresent(chosen::add);
    }
    rows.stream().min(comparingDouble(Headlines::medianRatio)).ifPresent(chosen::add);
    PageTable table = new PageTable("load", "Kvorum", "ratio", "compared with", "release");
    chosen.forEach(row -> table.row(row.title, row.rate, row.ratio, row.peer, row.release));
    return table.toString();
  }

  private Stream<Row> withTitle(String title) {
    return rows.stream().filter(row -> row.title.equals(title));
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
