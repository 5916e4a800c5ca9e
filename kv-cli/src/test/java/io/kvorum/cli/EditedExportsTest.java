// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.records.Table;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A person edits exports at random, close to the stored values, and quotes no edited cell. */
@Tag("slow")
@Timeout(600)
final class EditedExportsTest extends OneNodeFixture {

  record Item(String id, String note, BigDecimal amount, long count, LocalDateTime seen) {
    static Item of(String line) {
      String[] cells = line.replace("\"", "").split(",", -1);
      return new Item(
          cells[0],
          cells[1],
          new BigDecimal(cells[2]),
          Long.parseLong(cells[3]),
          LocalDateTime.parse(cells[4]));
    }
  }

  /** A stored cell, and what the person makes of it. */
  private record Edit(Object before, Object after) {}

  private static final int ROWS = 60;
  private static final long SEED =
      "random".equals(System.getProperty("kvorum.seed"))
          ? new Random().nextLong()
          : Long.getLong("kvorum.seed", 1);

  private final Random random = new Random(SEED);

  @Test
  void eachEditArrives(@TempDir Path dir) throws IOException {
    System.out.println("EditedExportsTest: -Dkvorum.seed=" + SEED);
    for (int round = 0; round < 10 * Integer.getInteger("kvorum.effort", 1); round++) {
      editAnExport("items" + round, dir.resolve(round + ".csv"));
    }
  }

  private void editAnExport(String name, Path file) throws IOException {
    Map<String, List<Edit>> edits = new TreeMap<>();
    while (edits.size() < ROWS) {
      Edit key = key();
      edits.put(key.before().toString(), List.of(key, note(), amount(), count(), time()));
    }
    Table<String, Item> table = Table.builder(name, Item.class, "id", String.class).open(kv);
    table.putAll(
        edits.values().stream().map(row -> Item.of(line(row.stream().map(Edit::before)))).toList());
    run(0, "tables export " + name + " " + file);

    boolean keepsQuotes = random.nextBoolean();
    List<String> export =
        Files.readAllLines(file).stream()
            .map(line -> keepsQuotes ? line : line.replace("\"", ""))
            .toList();
    Map<String, String> lines = new TreeMap<>();
    for (String line : export.subList(1, export.size())) {
      String id = Item.of(line).id();
      List<Edit> row = edits.getOrDefault(id, List.of());
      String[] cells = line.split(",", -1);
      int column = random.nextInt(cells.length);
      cells[column] = row.get(column).after().toString();
      if (column == 0) { // a copy of the row under a new key
        lines.putIfAbsent(cells[0], String.join(",", cells));
      }
      lines.put(id, column == 0 ? line : String.join(",", cells));
    }
    Files.writeString(file, export.get(0) + "\n" + String.join("\n", lines.values()));

    run(0, "tables import " + name + " " + file);
    assertThat(table.entries().map(KvEntry::getValue).stream())
        .containsExactlyInAnyOrderElementsOf(lines.values().stream().map(Item::of).toList());
  }

  private static String line(Stream<Object> cells) {
    return cells.map(String::valueOf).collect(Collectors.joining(","));
  }

  private Edit key() {
    int n = random.nextInt(1, 10);
    return oneOf(
        note(),
        new Edit("00" + n, n),
        new Edit(n + ".10", n + ".1"),
        new Edit(n + "/5", n + "/5/27"),
        new Edit("179000000000001234" + n, "1790000000000010000"));
  }

  private Edit note() {
    int year = random.nextInt(1990, 2040);
    int n = random.nextInt(1, 10);
    int m = random.nextInt(10, 13);
    return oneOf(
        new Edit(year + "-" + m, year + "-" + m + "-0" + n),
        new Edit(year + "-0" + n + "-" + m, year + "-" + m + "-0" + n),
        new Edit(n + "/" + m + "/" + year, m + "/" + n + "/" + year),
        new Edit(n + "." + m + "." + year, year + "-" + m + "-0" + n),
        new Edit(n + "." + m, n + "." + m + ".1"),
        new Edit(n + "-" + m, m + " pcs"),
        new Edit(n, "00" + n),
        new Edit("00" + n, m),
        new Edit(n + "%", m + "%"),
        new Edit(m + ":30", m + ":30:0" + n));
  }

  private Edit amount() {
    BigDecimal old = BigDecimal.valueOf(random.nextInt(1, 2_000), 3);
    return oneOf(
        new Edit(old, old.movePointRight(random.nextInt(1, 5))),
        new Edit(old, old.negate()),
        new Edit(old, old + "0"),
        new Edit(old, old.add(old.ulp())),
        new Edit(old, random.nextInt(2, 10) + ".50E+00"));
  }

  private Edit count() {
    long old = random.nextLong(1L << random.nextInt(1, 49));
    return oneOf(new Edit(old, old + 1), new Edit(old, old / 1000 * 1000), new Edit(old, old * 10));
  }

  private Edit time() {
    LocalDateTime midnight = LocalDateTime.of(2030, 1, 1, 0, 0).plusDays(random.nextInt(999));
    LocalDateTime old = midnight.minusNanos((long) Math.pow(10, random.nextInt(10)));
    return oneOf(
        new Edit(old, midnight),
        new Edit(old, midnight + ":00"),
        new Edit(old, old.truncatedTo(ChronoUnit.SECONDS)),
        new Edit(old, old.plusDays(1)));
  }

  private Edit oneOf(Edit... edits) {
    return edits[random.nextInt(edits.length)];
  }
}
