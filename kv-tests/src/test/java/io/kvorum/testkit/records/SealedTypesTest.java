// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.JobState;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import java.net.URI;
import java.util.Currency;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Sealed interfaces, currencies and URIs as fields and payloads, over several versions. */
@KvorumTest
@SuppressWarnings("SameNameButDifferent") // the versions of one type
class SealedTypesTest {

  interface V1 {
    sealed interface Payment {}

    record Card(String number) implements Payment {}

    record Cash() implements Payment {}

    record Sale(long id, Payment payment, List<Payment> refunds) {}
  }

  /** Has a new case below a further interface, and a new field. */
  interface V2 {
    sealed interface Payment {}

    record Card(String pan, int month) implements Payment {}

    record Cash() implements Payment {}

    sealed interface ByBank extends Payment {}

    record Debit(String iban) implements ByBank {}

    record Sale(long id, Payment payment, List<Payment> refunds) {}
  }

  interface WithoutCash {
    sealed interface Payment {}

    record Card(String number) implements Payment {}

    record Coins() implements Payment {}

    record Sale(long id, Payment payment, List<Payment> refunds) {}
  }

  sealed interface Mixed {}

  enum Plain implements Mixed {
    ONE
  }

  sealed interface Tree {}

  record Branch(List<Tree> children) implements Tree {}

  private final ReplicatedKv kv;

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  SealedTypesTest(ReplicatedKv kv) {
    this.kv = kv;
    kv.deletePrefix(new byte[0]);
  }

  private static <R extends Record> Table.Builder<Long, R> table(Class<R> type) {
    return Table.builder("t", type, "id", Long.class);
  }

  private static Table.Builder<Long, V2.Sale> second() {
    return table(V2.Sale.class)
        .added("payment.Card.month", 1)
        .renamed("payment.Card.number", "payment.Card.pan")
        .added("refunds.Card.month", 1)
        .renamed("refunds.Card.number", "refunds.Card.pan");
  }

  private String stored(String key) {
    return new String(kv.get(bytes(key)), UTF_8);
  }

  @Test
  void casesAndTheirFieldsEvolve() {
    Table<Long, V1.Sale> first = table(V1.Sale.class).open(kv);
    V1.Sale sale = new V1.Sale(1, new V1.Card("42"), List.of(new V1.Cash()));
    first.insert(sale);
    assertThat(first.get(1L)).isEqualTo(sale);
    assertThat(stored("t/row/0000000000000000001"))
        .isEqualTo(
            "{\"id\":1,\"payment\":{\"Card\":{\"number\":\"42\"}},\"refunds\":[{\"Cash\":{}}]}");
    assertThatThrownBy(() -> table(WithoutCash.Sale.class).open(kv))
        .hasMessageContainingAll("may hold Cash", "keep the old cases");
    assertThatThrownBy(() -> table(V2.Sale.class).open(kv))
        .hasMessageContaining("payment.Card.pan is new");

    Table<Long, V2.Sale> second = second().open(kv);
    assertThat(requireNonNull(second.get(1L)).payment()).isEqualTo(new V2.Card("42", 1));
    second.put(new V2.Sale(1, new V2.Card("42", 7), List.of()));
    second.put(new V2.Sale(2, new V2.Debit("NO93"), List.of()));

    first.put(new V1.Sale(1, new V1.Card("43"), List.of()));
    assertThat(requireNonNull(second.get(1L)).payment()).isEqualTo(new V2.Card("43", 7));
    first.put(new V1.Sale(1, new V1.Cash(), List.of()));
    assertThat(requireNonNull(second.get(1L)).payment()).isEqualTo(new V2.Cash());
    assertThatThrownBy(() -> table(V1.Sale.class).open(kv).get(2L))
        .isInstanceOf(CodecException.class)
        .hasStackTraceContaining("no case Debit");
  }

  @Test
  void anIndexHasTheCaseOrOneOfItsFields() {
    Table<Long, V1.Sale> first = table(V1.Sale.class).open(kv);
    first.insert(new V1.Sale(1, new V1.Card("42"), List.of(new V1.Cash())));
    Table<Long, V2.Sale> sales =
        second()
            .index("by-kind", "payment")
            .uniqueIndex("by-card", "payment.Card.pan")
            .index("by-refund", "refunds[]")
            .open(kv);
    first.insert(new V1.Sale(2, new V1.Cash(), List.of()));
    sales.insert(new V2.Sale(3, new V2.Debit("NO93"), List.of(new V2.Cash())));

    assertThat(sales.entriesBy("by-kind").under(V2.Cash.class).map(KvEntry::getKey).stream())
        .containsExactly(2L);
    assertThat(sales.entriesBy("by-kind").counts().stream())
        .map(Map.Entry::getKey)
        .containsExactly(V2.Card.class, V2.Cash.class, V2.Debit.class);
    assertThat(sales.entriesBy("by-refund").under(V2.Cash.class).count()).isEqualTo(2);
    assertThat(requireNonNull(sales.getBy("by-card", "42")).id()).isOne();
    assertThatThrownBy(() -> first.insert(new V1.Sale(4, new V1.Card("42"), List.of())))
        .isInstanceOf(DuplicateKeyException.class);
    assertThatThrownBy(() -> sales.entriesBy("by-kind").under("Cash").count())
        .hasMessageContaining("the class of a case");
    assertThatThrownBy(() -> second().index("i", "payment.Cheque.bank").open(kv))
        .hasMessageContaining("no case Cheque");
    Schemas.of(kv).check("t", defect -> fail(defect.toString()));

    assertThat(stored("t/schema")).startsWith("{\"format\":4,");
    sales.dropIndex("by-kind");
    sales.dropIndex("by-refund");
    assertThat(stored("t/schema")).startsWith("{\"format\":1,");
  }

  @Test
  void aJobOfANewCaseWaitsForAVersionThatKnowsIt() throws Exception {
    WorkQueue<V1.Payment> first = WorkQueue.builder("q", V1.Payment.class).maxAttempts(1).open(kv);
    WorkQueue<V2.Payment> second =
        WorkQueue.builder("q", V2.Payment.class)
            .added("Card.month", 1)
            .renamed("Card.number", "Card.pan")
            .open(kv);
    List<String> waiting =
        List.of(second.enqueue(new V2.Debit("NO93")), second.enqueue(new V2.Card("42", 7)));
    second.enqueue(new V2.Card("43", 1));
    List<Object> ran = new CopyOnWriteArrayList<>();

    try (Workers _ = first.work(1, job -> ran.add(job.payload()))) {
      await(() ->
          ran.size() == 1
              && waiting.stream()
                  .allMatch(id -> first.find(id).orElseThrow().state() == JobState.DELAYED));
    }
    try (Workers _ = second.work(1, job -> ran.add(job.payload()))) {
      await(() -> ran.size() == 3);
    }
    assertThat(ran)
        .containsExactlyInAnyOrder(new V1.Card("43"), new V2.Debit("NO93"), new V2.Card("42", 7));
  }

  @Test
  void anUnsuitableTypeIsRefused() {
    record Row(long id, Mixed mixed) {}
    assertThatThrownBy(() -> table(Row.class).open(kv)).hasMessageContaining("must be records");
    assertThatThrownBy(() -> WorkQueue.builder("q", Tree.class).open(kv))
        .hasMessageContaining("recursive");
    assertThatThrownBy(() -> WorkQueue.builder("q", Runnable.class))
        .isInstanceOf(InvalidArgumentException.class);
    assertThat(kv.scan(KeyRange.all(), 1)).isEmpty();
  }

  @Test
  void aCurrencyAndAUriAreScalars() {
    record Shop(long id, Currency currency, URI site, Map<Currency, Set<URI>> mirrors) {}
    Currency kroner = Currency.getInstance("NOK");
    URI site = URI.create("https://example.com/a%20b?q=1");
    Shop shop = new Shop(1, kroner, site, Map.of(kroner, Set.of(site)));
    Table<Long, Shop> shops = table(Shop.class).uniqueIndex("i", "currency", "site").open(kv);

    shops.insert(shop);

    assertThat(shops.getBy("i", kroner, site)).isEqualTo(shop);
  }
}
