// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.bench.tpcc.Inputs.CustomerQuery;
import io.kvorum.bench.tpcc.Inputs.Payment;
import io.kvorum.bench.tpcc.Inputs.Position;
import io.kvorum.bench.tpcc.Inputs.Purchase;
import io.kvorum.bench.tpcc.Rows.Customer;
import io.kvorum.bench.tpcc.Rows.CustomerKey;
import io.kvorum.bench.tpcc.Rows.DeliveryJob;
import io.kvorum.bench.tpcc.Rows.DeliveryResult;
import io.kvorum.bench.tpcc.Rows.District;
import io.kvorum.bench.tpcc.Rows.DistrictKey;
import io.kvorum.bench.tpcc.Rows.EventKey;
import io.kvorum.bench.tpcc.Rows.History;
import io.kvorum.bench.tpcc.Rows.Item;
import io.kvorum.bench.tpcc.Rows.LineKey;
import io.kvorum.bench.tpcc.Rows.NewOrder;
import io.kvorum.bench.tpcc.Rows.Order;
import io.kvorum.bench.tpcc.Rows.OrderKey;
import io.kvorum.bench.tpcc.Rows.OrderLine;
import io.kvorum.bench.tpcc.Rows.Stock;
import io.kvorum.bench.tpcc.Rows.StockKey;
import io.kvorum.bench.tpcc.Rows.Warehouse;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The workload on Kvorum's tables, with a work queue for the deliveries. */
public final class KvorumDatabase implements Database {

  /* Items never change, so a commit need not check them. */
  private static final ReadOptions RECENT = ReadOptions.stale(Duration.ofSeconds(1));

  /** Key prefixes by which the store can be sharded: the stock, and the three tables of orders. */
  public static final List<String> SHARDS = List.of("stock", "order");

  private static final String BY_NAME = "by-name";
  private static final String BY_CUSTOMER = "by-customer";

  private final ReplicatedKv kv;
  private final Ledger ledger = new Ledger();
  private final Loaders loaders;
  private final Table<Integer, Item> items;
  private final Table<Integer, Warehouse> warehouses;
  private final Table<DistrictKey, District> districts;
  private final Table<CustomerKey, Customer> customers;
  private final Table<EventKey, History> history;
  private final Table<StockKey, Stock> stock;
  private final Table<OrderKey, Order> orders;
  private final Table<OrderKey, NewOrder> newOrders;
  private final Table<LineKey, OrderLine> lines;
  private final Table<EventKey, DeliveryResult> results;
  private final WorkQueue<DeliveryJob> deliveries;

  /** Opens the tables, and creates them if necessary. */
  public KvorumDatabase(ReplicatedKv kv) {
    this.kv = kv;
    loaders = new Loaders(kv);
    items = loaders.open("items", Item.class, Integer.class);
    warehouses = loaders.open("warehouses", Warehouse.class, Integer.class);
    districts = loaders.open("districts", District.class, DistrictKey.class);
    customers =
        loaders.open(
            Customer.class,
            Table.builder("customers", Customer.class, "id", CustomerKey.class)
                .index(BY_NAME, "id.warehouse", "id.district", "last", "first"));
    history = loaders.open("history", History.class, EventKey.class);
    stock = loaders.open("stock", Stock.class, StockKey.class);
    orders =
        loaders.open(
            Order.class,
            Table.builder("orders", Order.class, "id", OrderKey.class)
                .index(BY_CUSTOMER, "id.warehouse", "id.district", "customer"));
    newOrders = loaders.open("orders-new", NewOrder.class, OrderKey.class);
    lines = loaders.open("order-lines", OrderLine.class, LineKey.class);
    results = loaders.open("delivery-results", DeliveryResult.class, EventKey.class);
    deliveries =
        WorkQueue.builder("deliveries", DeliveryJob.class)
            .orderedBy(job -> Integer.toString(job.id().warehouse()))
            .open(kv);
  }

  @Override
  public void insert(List<? extends Record> rows) {
    loaders.insert(rows);
  }

  @Override
  public long newOrder(Purchase purchase) {
    return transact(Kind.NEW_ORDER, tx -> newOrder(tx, purchase));
  }

  private long newOrder(Transaction tx, Purchase purchase) {
    DistrictKey at = purchase.buyer().parent();
    List<Position> positions = purchase.positions();
    Warehouse warehouse = requireNonNull(warehouses.in(tx).get(at.warehouse()));
    Customer buyer = requireNonNull(customers.in(tx).get(purchase.buyer()));
    District district = requireNonNull(districts.in(tx).update(at, District::afterOrder));
    OrderKey order = at.order(district.nextOrder() - 1);
    orders.in(tx).insert(purchase.toRow(order));
    newOrders.in(tx).insert(new NewOrder(order));

    Map<Integer, Item> catalog =
        items.getAll(positions.stream().map(Position::item).toList(), RECENT);
    if (catalog.size() < positions.size()) {
      throw new UnknownItemException();
    }
    Map<StockKey, Stock> supplies =
        stock.in(tx).getAll(positions.stream().map(Position::stock).toList());
    List<Stock> remaining = new ArrayList<>();
    List<OrderLine> ordered = new ArrayList<>();
    for (Position position : positions) {
      Stock supply = requireNonNull(supplies.get(position.stock()));
      long price = requireNonNull(catalog.get(position.item())).price();
      remaining.add(supply.afterSale(position.quantity(), at.warehouse()));
      ordered.add(position.toRow(order, price, supply.label(at.district())));
    }
    stock.in(tx).putAll(remaining);
    lines.in(tx).insertAll(ordered);
    return Purchase.total(ordered, buyer.discount(), warehouse.tax() + district.tax());
  }

  @Override
  public long payment(Payment payment) {
    return transact(Kind.PAYMENT, tx -> payment(tx, payment));
  }

  private long payment(Transaction tx, Payment payment) {
    DistrictKey at = payment.at();
    long amount = payment.amount();
    Warehouse warehouse =
        requireNonNull(warehouses.in(tx).update(at.warehouse(), row -> row.afterPayment(amount)));
    District district =
        requireNonNull(districts.in(tx).update(at, row -> row.afterPayment(amount)));
    Customer payer = customer(tx, payment.payer()).afterPayment(at, amount);
    customers.in(tx).put(payer);
    history.in(tx).insert(payment.toRow(warehouse, district, payer));
    return payer.balance();
  }

  @Override
  public List<OrderLine> orderStatus(CustomerQuery query) {
    return transact(Kind.ORDER_STATUS, tx -> orderStatus(tx, query));
  }

  private List<OrderLine> orderStatus(Transaction tx, CustomerQuery query) {
    CustomerKey buyer = customer(tx, query).id();
    var bought =
        orders
            .in(tx)
            .entriesBy(BY_CUSTOMER)
            .under(buyer.warehouse(), buyer.district(), buyer.customer());
    OrderKey latest = Optional.ofNullable(bought.reverse().first()).orElseThrow().getValue().id();
    return rows(
        lines.in(tx).entries().under(latest.warehouse(), latest.district(), latest.number()));
  }

  @Override
  public long stockLevel(DistrictKey district, int threshold) {
    return transact(Kind.STOCK_LEVEL, tx -> stockLevel(tx, district, threshold));
  }

  private long stockLevel(Transaction tx, DistrictKey at, int threshold) {
    int next = requireNonNull(districts.in(tx).get(at)).nextOrder();
    var ofDistrict = lines.in(tx).entries().under(at.warehouse(), at.district());
    List<StockKey> sold =
        rows(ofDistrict.from(next - RECENT_ORDERS).to(next)).stream()
            .map(line -> new StockKey(at.warehouse(), line.item()))
            .distinct()
            .toList();
    return stock.in(tx).getAll(sold).values().stream()
        .filter(row -> row.quantity() < threshold)
        .count();
  }

  @Override
  public void enqueue(DeliveryJob job) {
    transact(Kind.ENQUEUE, tx -> Enqueueing.enqueue(deliveries.in(tx), job));
  }

  @Override
  public AutoCloseable startWorkers(int warehouses, Consumer<RuntimeException> onFailure) {
    return deliveries.work(
        warehouses,
        job -> {
          try {
            ledger.count(
                Kind.DELIVERY,
                onRun -> {
                  job.complete(tx -> {
                    onRun.run();
                    deliver(tx, job.payload());
                  });
                  return job;
                });
          } catch (RuntimeException e) {
            onFailure.accept(e);
            throw e;
          }
        });
  }

  private void deliver(Transaction tx, DeliveryJob job) {
    List<OrderKey> oldest = new ArrayList<>();
    for (int district = 1; district <= Scale.DISTRICTS; district++) {
      Optional.ofNullable(newOrders.in(tx).entries().under(job.id().warehouse(), district).first())
          .ifPresent(entry -> oldest.add(entry.getKey()));
    }
    oldest.forEach(newOrders.in(tx)::remove);
    List<Order> shipped =
        updateAll(orders.in(tx), oldest.stream(), order -> order.afterDelivery(job.carrier()));
    List<OrderLine> shippedLines =
        updateAll(
            lines.in(tx),
            shipped.stream().flatMap(Order::lineKeys),
            line -> line.afterDelivery(job.entered()));
    long[] amounts = new long[Scale.DISTRICTS + 1];
    shippedLines.forEach(line -> amounts[line.id().district()] += line.amount());
    updateAll(
        customers.in(tx),
        shipped.stream().map(Order::buyer),
        buyer -> buyer.afterDelivery(amounts[buyer.id().district()]));
    results.in(tx).insert(new DeliveryResult(job.id(), oldest.size()));
  }

  @Override
  public long backlog() {
    return deliveries.statistics().depth();
  }

  @Override
  public Counts counts() {
    return ledger.counts();
  }

  /* Indexed tables are read through their index, so that a lost entry shows as a lost row. */
  @Override
  public void forEachRow(Consumer<Record> action) {
    forEach(customers.entriesBy(BY_NAME), action);
    forEach(orders.entriesBy(BY_CUSTOMER), action);
    for (Table<?, ?> table :
        List.of(items, warehouses, districts, history, stock, newOrders, lines, results)) {
      forEach(table.entries(), action);
    }
  }

  private Customer customer(Transaction tx, CustomerQuery query) {
    DistrictKey home = query.home();
    if (query.lastName() == null) {
      return requireNonNull(customers.in(tx).get(home.customer(query.number())));
    }
    var byName = customers.in(tx).entriesBy(BY_NAME);
    return CustomerQuery.middle(
        rows(byName.under(home.warehouse(), home.district(), query.lastName())));
  }

  private <T> T transact(Kind kind, Function<Transaction, T> body) {
    return ledger.count(
        kind,
        onRun ->
            kv.transact(tx -> {
              onRun.run();
              return body.apply(tx);
            }));
  }

  private static <K, R extends Record> List<R> updateAll(
      Table<K, R> table, Stream<K> keys, UnaryOperator<R> change) {
    List<R> changed = table.getAll(keys.toList()).values().stream().map(change).toList();
    table.putAll(changed);
    return changed;
  }

  private static <K, R> List<R> rows(KvListing<KvEntry<K, R>> listing) {
    List<R> rows = new ArrayList<>();
    forEach(listing, rows::add);
    return rows;
  }

  private static <K, R> void forEach(KvListing<KvEntry<K, R>> listing, Consumer<? super R> action) {
    try (Stream<KvEntry<K, R>> entries = listing.stream()) {
      entries.forEach(entry -> action.accept(entry.getValue()));
    }
  }
}
