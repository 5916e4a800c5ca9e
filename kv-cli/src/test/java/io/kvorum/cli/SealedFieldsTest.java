// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.records.Table;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Currency;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sealed interfaces, currencies and URIs pass through the commands. */
@Tag("slow")
final class SealedFieldsTest extends OneNodeFixture {

  sealed interface Payment {}

  record Card(String number, int month) implements Payment {}

  record Cash() implements Payment {}

  record Sale(long id, Payment payment, List<Payment> refunds, Currency currency, URI receipt) {}

  private static final Currency NOK = Currency.getInstance("NOK");
  private static final List<Sale> SALES =
      List.of(
          new Sale(
              1, new Card("042", 7), List.of(new Cash()), NOK, URI.create("https://example.com/1")),
          new Sale(2, new Cash(), List.of(), NOK, URI.create("=1+1")),
          new Sale(3, new Cash(), List.of(), NOK, URI.create("")));

  private Table<Long, Sale> open(String name) {
    return Table.builder(name, Sale.class, "id", Long.class).index("kind", "payment").open(kv);
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "jsonl", "xlsx"})
  void anExportIsImportedAsItWas(String format, @TempDir Path dir) {
    open("from-" + format).insertAll(SALES);
    Table<Long, Sale> copy = open("to-" + format);
    Path file = dir.resolve("sales." + format);

    run(0, "tables export from-" + format + " " + file);
    run(0, "tables import to-" + format + " " + file);

    assertThat(copy.entries().map(KvEntry::getValue).stream()).containsExactlyElementsOf(SALES);
  }

  @Test
  void postgresGetsJson(@TempDir Path dir) throws Exception {
    open("pg").insertAll(SALES);
    Table<Long, Sale> copy = open("back");

    run(0, "tables export --to postgres --all " + dir.resolve("all"));
    run(0, "tables export --to postgres pg " + dir.resolve("pg.csv"));
    run(0, "tables import --from postgres back " + dir.resolve("pg.csv"));

    assertThat(Files.readString(dir.resolve("all/load.sql")))
        .contains("\"payment\" jsonb", "\"refunds\" jsonb", "\"currency\" text");
    assertThat(copy.entries().map(KvEntry::getValue).stream()).containsExactlyElementsOf(SALES);
  }

  @Test
  void aPutChangesAFieldOrTheCase() {
    Table<Long, Sale> sales = open("put");
    sales.insertAll(SALES);
    assertThat(run(0, "tables list").out())
        .contains("field payment: sealed [Card, Cash]", "field payment.Card.month: int");

    run(0, "tables put put {\"id\":1,\"payment\":{\"Card\":{\"month\":8}}}");
    assertThat(requireNonNull(sales.get(1L)).payment()).isEqualTo(new Card("042", 8));
    assertThat(run(0, "tables rows put --index=kind --equal=Card --json").out()).hasLineCount(1);
    for (String wrong :
        List.of("{}", "{\"Cheque\":{}}", "{\"Cash\":null}", "{\"Cash\":{},\"Card\":{}}")) {
      assertThat(output(2, "tables put put {\"id\":1,\"payment\":" + wrong + "}"))
          .contains("one of the cases Card, Cash");
    }
    assertThat(output(2, "tables put put {\"id\":1,\"currency\":\"kr\"}")).contains("Currency");

    run(0, "tables put put {\"id\":1,\"payment\":{\"Cash\":{}}}");
    assertThat(sales.entriesBy("kind").under(Cash.class).count()).isEqualTo(3);
  }
}
