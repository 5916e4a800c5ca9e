// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.tpcc.Consistency.Condition;
import io.kvorum.bench.tpcc.Rows.Customer;
import io.kvorum.bench.tpcc.Rows.DeliveryResult;
import io.kvorum.bench.tpcc.Rows.District;
import io.kvorum.bench.tpcc.Rows.DistrictKey;
import io.kvorum.bench.tpcc.Rows.EventKey;
import io.kvorum.bench.tpcc.Rows.Item;
import io.kvorum.bench.tpcc.Rows.NewOrder;
import io.kvorum.bench.tpcc.Rows.OrderLine;
import io.kvorum.bench.tpcc.Rows.Stock;
import io.kvorum.bench.tpcc.Rows.Warehouse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class ConsistencyTest {

  private static final Scale SCALE = new Scale(1, 1);
  private static final DistrictKey DISTRICT = new DistrictKey(1, 1);

  private final List<Record> rows = new ArrayList<>();

  ConsistencyTest() {
    Population.generate(SCALE, 1, 0, rows::addAll);
    Population.generate(SCALE, 1, 1, rows::addAll);
  }

  @Test
  void theInitialRowsAreConsistentInAnyOrder() {
    Collections.shuffle(rows, new Random(1));

    assertThat(violations(Counts.NONE)).isEmpty();
  }

  @Test
  void anEmptyDatabaseIsNotConsistent() {
    rows.clear();

    assertThat(violations(Counts.NONE)).isNotEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void eachConditionFindsAPlantedFault(Condition condition) {
    boolean planted =
        switch (condition) {
          case WAREHOUSE_REVENUE, WAREHOUSE_HISTORY ->
              change(Warehouse.class, row -> row.afterPayment(1));
          case NEXT_ORDER -> change(District.class, District::afterOrder);
          case NO_GAPS, CARRIER -> rows.remove(new NewOrder(DISTRICT.order(25)));
          case DISTRICT_LINES, ORDER_LINES -> rows.remove(last(OrderLine.class));
          case DELIVERY_DATE, BALANCE_PAID ->
              change(OrderLine.class, row -> row.afterDelivery(Instant.EPOCH));
          case DISTRICT_HISTORY -> change(District.class, row -> row.afterPayment(1));
          case BALANCE_HISTORY -> change(Customer.class, row -> row.afterPayment(DISTRICT, 1));
          case DELIVERED_ORDERS, DELIVERY_RESULTS ->
              change(Customer.class, row -> row.afterDelivery(0));
          case STOCK -> change(Stock.class, row -> row.afterSale(1, 1));
          case ROW_COUNT -> rows.remove(last(Item.class));
        };

    assertThat(planted).isTrue();
    assertThat(violations(Counts.NONE)).anyMatch(sentence -> sentence.contains(condition.text));
  }

  @ParameterizedTest
  @EnumSource(names = {"NEW_ORDER", "PAYMENT", "ENQUEUE"})
  void aLostCommitIsFound(Kind kind) {
    assertThat(violations(counts(kind, 1, 5))).singleElement().asString().endsWith("off by -1");
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 1", "1, 0, 0", "0, 1, 0", "1, 1, 0"})
  void aRowNeedsACommitOrAFailedCall(int commits, int failures, int violations) {
    rows.add(new DeliveryResult(new EventKey(1, 1), 0));

    assertThat(violations(counts(Kind.ENQUEUE, commits, failures))).hasSize(violations);
  }

  private static Counts counts(Kind kind, long commits, long failures) {
    return new Counts(Map.of(kind, new Counts.Count(commits + failures, commits, 0, failures)));
  }

  private <R extends Record> R last(Class<R> table) {
    return table.cast(rows.stream().filter(table::isInstance).reduce((a, b) -> b).orElseThrow());
  }

  private <R extends Record> boolean change(Class<R> table, UnaryOperator<R> change) {
    R row = last(table);
    return Collections.replaceAll(rows, row, change.apply(row));
  }

  private List<String> violations(Counts counts) {
    return Consistency.violations(SCALE, counts, rows::forEach);
  }
}
