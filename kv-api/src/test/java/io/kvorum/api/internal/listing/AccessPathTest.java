// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import static io.kvorum.api.internal.ListingReads.Spread.ONE_GROUP;
import static io.kvorum.api.internal.ListingReads.Spread.SPLIT;
import static io.kvorum.api.internal.ListingReads.Spread.UNSHARDED;
import static io.kvorum.api.internal.listing.AccessPath.COUNTS;
import static io.kvorum.api.internal.listing.AccessPath.KEYS;
import static io.kvorum.api.internal.listing.AccessPath.Question.ORDER;
import static io.kvorum.api.internal.listing.AccessPath.Question.TOTAL;
import static io.kvorum.api.internal.listing.AccessPath.ROWS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.codec.KeyFormat;
import io.kvorum.api.internal.listing.AccessPath.Report;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The choice of a listing's path, and the table of the manual that describes it. */
class AccessPathTest {
  record Key(String name, int number) {}

  private record Case(KeySelection keys, boolean isFiltered, Report store) {
    Case(KeySelection keys, Report store) {
      this(keys, false, store);
    }

    List<AccessPath> paths() {
      return List.of(
          AccessPath.of(keys, TOTAL, isFiltered, store),
          AccessPath.of(keys, ORDER, isFiltered, store));
    }
  }

  private static final KeyFormat<Key> FORMAT =
      new KeyFormat<>("m/".getBytes(UTF_8), Codec.ofRecord(Key.class));
  private static final KeySelection MAP = KeySelection.of(FORMAT, FORMAT.range());
  private static final KeySelection INDEX = index(-1, false);
  private static final Report EXPIRING = new Report(true, ONE_GROUP, true, false);
  private static final Report TORN = new Report(true, SPLIT, false, true);

  /** By a part of the first cell. */
  private static final Map<String, Case> DOCUMENTED =
      Map.of(
          "`filter`", new Case(INDEX, true, Report.BEST),
          "expiring rows", new Case(INDEX, EXPIRING),
          "`ReadOptions.at`", new Case(INDEX, TORN),
          "without its row", new Case(index(-1, true), Report.BEST),
          "several elements", new Case(index(0, false).underAny(List.of("a", "b")), Report.BEST),
          "lowest value", new Case(MAP.under(new Object[] {""}), Report.BEST));

  @Test
  void eachRowOfTheManualHolds() throws IOException {
    List<String[]> rows =
        Files.readAllLines(Path.of("../docs/guide/tables.md")).stream()
            .dropWhile(line -> !line.startsWith("| case | reads the rows"))
            .skip(2)
            .takeWhile(line -> line.startsWith("|"))
            .map(line -> line.split("\\|"))
            .toList();

    assertThat(rows).hasSize(DOCUMENTED.size());
    DOCUMENTED.forEach((words, example) ->
        assertThat(rows)
            .filteredOn(cells -> cells[1].contains(words))
            .as(words)
            .singleElement()
            .satisfies(cells ->
                assertThat(example.paths()).containsOnly(cells[2].contains("yes") ? ROWS : KEYS)));
  }

  @Test
  void inAllOtherCasesTheStoreCounts() {
    assertThat(
            List.of(
                new Case(INDEX, new Report(true, UNSHARDED, true, true)),
                new Case(INDEX, new Report(true, ONE_GROUP, false, true)),
                new Case(INDEX, new Report(true, SPLIT, false, false)),
                new Case(index(0, false), Report.BEST),
                new Case(MAP.under(new Object[] {"a"}), EXPIRING.and(TORN))))
        .allSatisfy(example -> assertThat(example.paths()).containsOnly(COUNTS));
  }

  @Test
  void aMergeIsCountedButItsOffsetsAndGroupsWalkKeys() {
    for (KeySelection merged :
        List.of(
            MAP.underAny(List.of("a", "b")),
            INDEX.underAny(List.of("a", "b")),
            index(0, false).underAny(List.of("a")))) {
      assertThat(new Case(merged, Report.BEST).paths()).containsExactly(COUNTS, KEYS);
    }
  }

  @Test
  void aMapNeedsItsValuesOnlyForAFilter() {
    assertThat(new Case(MAP, Report.CANNOT_COUNT).paths()).containsOnly(KEYS);
    assertThat(new Case(MAP, true, Report.BEST).paths()).containsOnly(ROWS);
  }

  @Test
  void aLaterStepUndoesNoReport() {
    for (Report report : List.of(EXPIRING, TORN, Report.CANNOT_COUNT)) {
      assertThat(List.of(report.and(Report.BEST), Report.BEST.and(report))).containsOnly(report);
    }
  }

  private static KeySelection index(int elementComponent, boolean hasStaleEntries) {
    Object index =
        Proxy.newProxyInstance(
            ListingIndex.class.getClassLoader(),
            new Class<?>[] {ListingIndex.class},
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "prefix" -> "i/".getBytes(UTF_8);
                  case "encode" -> arguments[1].toString().getBytes(UTF_8);
                  case "elementComponent" -> elementComponent;
                  case "hasStaleEntries" -> hasStaleEntries;
                  case "isUnique" -> false;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
    return KeySelection.of(FORMAT, (ListingIndex) index);
  }
}
