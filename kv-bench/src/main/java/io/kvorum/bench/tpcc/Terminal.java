// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import io.kvorum.bench.tpcc.Inputs.CustomerQuery;
import io.kvorum.bench.tpcc.Inputs.Payment;
import io.kvorum.bench.tpcc.Inputs.Position;
import io.kvorum.bench.tpcc.Inputs.Purchase;
import io.kvorum.bench.tpcc.Rows.CustomerKey;
import io.kvorum.bench.tpcc.Rows.DeliveryJob;
import io.kvorum.bench.tpcc.Rows.DistrictKey;
import io.kvorum.bench.tpcc.Rows.EventKey;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** One user, who calls transactions at a home warehouse. Not thread-safe. */
public final class Terminal {

  private final Database database;
  private final Scale scale;
  private final RandomValues random;
  private final LongSupplier serials;
  private final InstantSource clock;
  private final DistrictKey home;

  /**
   * Creates a terminal.
   *
   * @param number from 0, across all processes; consecutive terminals have different warehouses
   * @param serials unique across all processes, and above the number of initial rows
   */
  public Terminal(
      Database database,
      Scale scale,
      int number,
      long seed,
      LongSupplier serials,
      InstantSource clock) {
    this.database = database;
    this.scale = scale;
    this.random = new RandomValues(scale, seed);
    this.serials = serials;
    this.clock = clock;
    int warehouses = scale.warehouses();
    this.home = new DistrictKey(1 + number % warehouses, 1 + number / warehouses % Scale.DISTRICTS);
  }

  /** Calls one transaction of the mix, and returns the answer that the user would see. */
  public Object call() {
    int percentile = random.uniform(0, 99);
    if (percentile < 45) {
      return newOrder();
    }
    if (percentile < 88) {
      return payment();
    }
    if (percentile < 92) {
      return database.orderStatus(customerOf(districtOf(home.warehouse())));
    }
    if (percentile < 96) {
      return database.stockLevel(home, random.uniform(10, 20));
    }
    EventKey id = new EventKey(home.warehouse(), serials.getAsLong());
    database.enqueue(new DeliveryJob(id, random.uniform(1, 10), now()));
    return "queued";
  }

  private Object newOrder() {
    int[] items =
        IntStream.generate(random::item).distinct().limit(random.uniform(5, 15)).sorted().toArray();
    boolean isMistyped = random.chance(1);
    if (isMistyped) {
      items[items.length - 1] = scale.items() + 1;
    }
    List<Position> positions = new ArrayList<>();
    for (int item : items) {
      int supplier = random.chance(1) ? remoteWarehouse() : home.warehouse();
      positions.add(new Position(positions.size() + 1, item, supplier, random.uniform(1, 10)));
    }
    CustomerKey buyer = districtOf(home.warehouse()).customer(random.customer());
    try {
      return database.newOrder(new Purchase(buyer, positions, now()));
    } catch (UnknownItemException e) {
      if (!isMistyped) {
        throw e;
      }
      return "rolled back";
    }
  }

  private long payment() {
    DistrictKey at = districtOf(home.warehouse());
    CustomerQuery payer = customerOf(random.chance(15) ? districtOf(remoteWarehouse()) : at);
    return database.payment(
        new Payment(serials.getAsLong(), at, payer, random.uniform(100, 500_000), now()));
  }

  private CustomerQuery customerOf(DistrictKey district) {
    return new CustomerQuery(
        district, random.customer(), random.chance(60) ? random.requestedLastName() : null);
  }

  private DistrictKey districtOf(int warehouse) {
    return new DistrictKey(warehouse, random.uniform(1, Scale.DISTRICTS));
  }

  private int remoteWarehouse() {
    if (scale.warehouses() == 1) {
      return home.warehouse();
    }
    int other = random.uniform(1, scale.warehouses() - 1);
    return other < home.warehouse() ? other : other + 1;
  }

  private Instant now() {
    return Instant.ofEpochMilli(clock.millis());
  }
}
