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
 * are read from that page, because a table may have no saved results.
 */
final class Headlines {

  private static final List<String> FIXED =
      List.of(
          PageRow.ROW_BY_KEY.title(true),
          PageRow.TATP.title(true),
          PageRow.TPCC.title(true),
          PageRow.JOBS.title(true),
          PageRow.PUT.title());

  private static final Pattern MEDIAN = Pattern.compile("([0-9][0-9,.]*) [(]");

  /** Of all tables that have a peer. */
  private final List<Row> rows = new ArrayList<>();

  private record Row(String title, String rate, String ratio, String peer, String release) {}

  Headlines(MarkedDocument page) {
    add(page, PagePart.TABLES_STANDARD, "PostgreSQL, [with delays](%s#with-delays)");
    add(page, PagePart.TABLES, "PostgreSQL, [on loopback](%s#on-loopback)");
    add(page, PagePart.COLD, "PostgreSQL, [on cold data](%s#cold-data)");
    add(page, PagePart.WHOLE, "PostgreSQL, [on a whole table](%s#whole-tables)");
    add(page, PagePart.ETCD, "etcd, [with delays](%s#compared-with-etcd)");
  }

  private void add(MarkedDocument page, PagePart part, String peer) {
    String block = page.block(part.toString());
    for (List<String> cells : PageTable.rows(block)) {
      String ratio = cells.get(3);
      if (median(ratio).isPresent()) {
        rows.add(
            new Row(
                cells.get(0),
                median(cells.get(1)).orElseThrow() + " a second",
                ratio,
                peer.replace("%s", Page.FILE),
                PageResults.Origin.releaseIn(block).orElse("-")));
      }
    }
  }

  String table() {
    Set<Row> chosen = new LinkedHashSet<>();
    FIXED.stream().flatMap(this::withTitle).forEach(chosen::add);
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
