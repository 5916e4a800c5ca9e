// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import static java.util.Objects.requireNonNull;

import io.kvorum.bench.tpcc.Counts;
import io.kvorum.bench.tpcc.Database;
import io.kvorum.bench.tpcc.Inputs.CustomerQuery;
import io.kvorum.bench.tpcc.Inputs.Payment;
import io.kvorum.bench.tpcc.Inputs.Position;
import io.kvorum.bench.tpcc.Inputs.Purchase;
import io.kvorum.bench.tpcc.Kind;
import io.kvorum.bench.tpcc.Ledger;
import io.kvorum.bench.tpcc.Rows;
import io.kvorum.bench.tpcc.Rows.Customer;
import io.kvorum.bench.tpcc.Rows.CustomerKey;
import io.kvorum.bench.tpcc.Rows.DeliveryJob;
import io.kvorum.bench.tpcc.Rows.DeliveryResult;
import io.kvorum.bench.tpcc.Rows.District;
import io.kvorum.bench.tpcc.Rows.DistrictKey;
import io.kvorum.bench.tpcc.Rows.History;
import io.kvorum.bench.tpcc.Rows.Item;
import io.kvorum.bench.tpcc.Rows.NewOrder;
import io.kvorum.bench.tpcc.Rows.Order;
import io.kvorum.bench.tpcc.Rows.OrderKey;
import io.kvorum.bench.tpcc.Rows.OrderLine;
import io.kvorum.bench.tpcc.Rows.Stock;
import io.kvorum.bench.tpcc.Rows.Warehouse;
import io.kvorum.bench.tpcc.Scale;
import io.kvorum.bench.tpcc.UnknownItemException;
import java.sql.SQLException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The workload derived from TPC-C over JDBC, without stored procedures. Where Kvorum uses a bulk
 * call, one statement handles all rows.
 */
final class PostgresDatabase implements Database, AutoCloseable {

  private static final SqlTable<Item> ITEMS = new SqlTable<>("items", Item.class);
  private static final SqlTable<Warehouse> WAREHOUSES =
      new SqlTable<>("warehouses", Warehouse.class);
  private static final SqlTable<District> DISTRICTS = new SqlTable<>("districts", District.class);
  private static final SqlTable<Customer> CUSTOMERS = new SqlTable<>("customers", Customer.class);
  private static final SqlTable<History> HISTORY = new SqlTable<>("history", History.class);
  private static final SqlTable<Stock> STOCK = new SqlTable<>("stock", Stock.class);
  private static final SqlTable<Order> ORDERS = new SqlTable<>("orders", Order.class);
  private static final SqlTable<NewOrder> NEW_ORDERS = new SqlTable<>("new_orders", NewOrder.class);
  private static final SqlTable<OrderLine> LINES = new SqlTable<>("order_lines", OrderLine.class);
  private static final SqlTable<DeliveryJob> JOBS = new SqlTable<>("deliveries", DeliveryJob.class);
  private static final SqlTable<DeliveryResult> RESULTS =
      new SqlTable<>("delivery_results", DeliveryResult.class);

  private static final List<SqlTable<?>> TABLES =
      List.of(
          ITEMS,
          WAREHOUSES,
          DISTRICTS,
          CUSTOMERS,
          HISTORY,
          STOCK,
          ORDERS,
          NEW_ORDERS,
          LINES,
          JOBS,
          RESULTS);

  private static final String IN_DISTRICT = " WHERE warehouse = ? AND district = ?";
  private static final Session.RowReader<Integer> NUMBER = row -> row.getInt(1);

  private static final String SELL =
      """
      UPDATE stock SET quantity = quantity - n + CASE WHEN quantity - n < 10 THEN 91 ELSE 0 END,
        sold = sold + n, orders = orders + 1, remoteOrders = remoteOrders + (w <> ?)::int
      FROM unnest(?, ?, ?) AS sale(w, i, n) WHERE warehouse = w AND item = i
      RETURNING item, substr(labels, ?, ?), quantity, notes\
      """;
  private static final String COUNT_LOW_STOCK =
      """
      SELECT count(*) FROM stock WHERE warehouse = ? AND quantity < ? AND item = ANY (ARRAY(
        SELECT item FROM order_lines
        WHERE warehouse = ? AND district = ? AND number >= ? AND number < ?))\
      """;
  private static final String TAKE_OLDEST_ORDER =
      """
      DELETE FROM new_orders WHERE (warehouse, district, number) = (
        SELECT * FROM new_orders WHERE warehouse = ? AND district = ? ORDER BY number LIMIT 1)
      RETURNING *\
      """;
  private static final String SHIP =
      """
      WITH shipped AS (
        UPDATE orders SET carrier = ? FROM unnest(?, ?, ?) AS oldest(w, d, n)
        WHERE warehouse = w AND district = d AND number = n RETURNING w, d, n, customer AS c),
      billed AS (
        UPDATE order_lines SET delivered = ? FROM shipped
        WHERE warehouse = w AND district = d AND number = n RETURNING w, d, c, amount)
      UPDATE customers SET balance = balance + total, deliveries = deliveries + 1
      FROM (SELECT w, d, c, sum(amount) AS total FROM billed GROUP BY w, d, c) AS bills
      WHERE warehouse = w AND district = d AND customer = c\
      """;

  private final Sessions sessions;
  private final Ledger ledger = new Ledger();

  private volatile @Nullable Workers workers;

  /** Creates the tables, unless they exist. The terminals of a process share this object. */
  PostgresDatabase(Endpoint primary) {
    sessions = new Sessions(primary);
    if (!sessions.exists(ITEMS)) {
      TABLES.forEach(table -> sessions.execute(table.createStatement()));
      sessions.execute("CREATE INDEX ON customers (warehouse, district, last, first)");
      sessions.execute("CREATE INDEX ON orders (warehouse, district, customer, number)");
    }
  }

  @Override
  public void insert(List<? extends Record> rows) {
    sessions.insert(TABLES, rows);
  }

  @Override
  public void afterLoad() {
    sessions.execute("VACUUM ANALYZE");
  }

  @Override
  public long newOrder(Purchase purchase) {
    return transact(Kind.NEW_ORDER, sql -> newOrder(sql, purchase));
  }

  /* The contended row comes first, so that a run that must be repeated has done little. */
  private static long newOrder(Session sql, Purchase purchase) throws SQLException {
    DistrictKey at = purchase.buyer().parent();
    List<Position> positions = purchase.positions();
    District district =
        sql.one(
            DISTRICTS::read,
            "UPDATE districts SET nextOrder = nextOrder + 1" + IN_DISTRICT + " RETURNING *",
            at.warehouse(),
            at.district());
    int tax = sql.one(NUMBER, "SELECT tax FROM warehouses WHERE id = ?", at.warehouse());
    int discount =
        sql.one(
            NUMBER,
            "SELECT discount, last, credit FROM customers" + IN_DISTRICT + " AND customer = ?",
            at.warehouse(),
            at.district(),
            purchase.buyer().customer());
    OrderKey order = at.order(district.nextOrder() - 1);
    sql.insert(ORDERS, List.of(purchase.toRow(order)));
    sql.insert(NEW_ORDERS, List.of(new NewOrder(order)));

    Object items = array(positions, Position::item);
    List<Item> catalog =
        sql.list(ITEMS::read, "SELECT * FROM items WHERE id = ANY (?) ORDER BY id", items);
    if (catalog.size() < positions.size()) {
      throw new UnknownItemException();
    }
    List<Map.Entry<Integer, String>> labels =
        sql.list(
            row -> Map.entry(row.getInt(1), row.getString(2)),
            SELL,
            at.warehouse(),
            array(positions, Position::supplier),
            items,
            array(positions, Position::quantity),
            1 + (at.district() - 1) * Rows.LABEL_LENGTH,
            Rows.LABEL_LENGTH);
    labels.sort(Map.Entry.comparingByKey());
    List<OrderLine> ordered = new ArrayList<>();
    for (int i = 0; i < positions.size(); i++) {
      ordered.add(positions.get(i).toRow(order, catalog.get(i).price(), labels.get(i).getValue()));
    }
    sql.insert(LINES, ordered);
    return Purchase.total(ordered, discount, tax + district.tax());
  }

  @Override
  public long payment(Payment payment) {
    return transact(Kind.PAYMENT, sql -> payment(sql, payment));
  }

  private static long payment(Session sql, Payment payment) throws SQLException {
    DistrictKey at = payment.at();
    Warehouse warehouse =
        sql.one(
            WAREHOUSES::read,
            "UPDATE warehouses SET revenue = revenue + ? WHERE id = ? RETURNING *",
            payment.amount(),
            at.warehouse());
    District district =
        sql.one(
            DISTRICTS::read,
            "UPDATE districts SET revenue = revenue + ?" + IN_DISTRICT + " RETURNING *",
            payment.amount(),
            at.warehouse(),
            at.district());
    Customer payer = customer(sql, payment.payer()).afterPayment(at, payment.amount());
    sql.update(
        "UPDATE customers SET balance = ?, paid = ?, payments = ?, notes = ?"
            + IN_DISTRICT
            + " AND customer = ?",
        payer.balance(),
        payer.paid(),
        payer.payments(),
        payer.notes(),
        payer.id().warehouse(),
        payer.id().district(),
        payer.id().customer());
    sql.insert(HISTORY, List.of(payment.toRow(warehouse, district, payer)));
    return payer.balance();
  }

  @Override
  public List<OrderLine> orderStatus(CustomerQuery query) {
    return transact(Kind.ORDER_STATUS, sql -> orderStatus(sql, query));
  }

  private static List<OrderLine> orderStatus(Session sql, CustomerQuery query) throws SQLException {
    CustomerKey buyer = customer(sql, query).id();
    Order latest =
        sql.one(
            ORDERS::read,
            "SELECT * FROM orders" + IN_DISTRICT + " AND customer = ? ORDER BY number DESC LIMIT 1",
            buyer.warehouse(),
            buyer.district(),
            buyer.customer());
    return sql.list(
        LINES::read,
        "SELECT * FROM order_lines" + IN_DISTRICT + " AND number = ? ORDER BY line",
        buyer.warehouse(),
        buyer.district(),
        latest.id().number());
  }

  @Override
  public long stockLevel(DistrictKey district, int threshold) {
    return transact(
        Kind.STOCK_LEVEL,
        sql -> stockLevel(sql, district.warehouse(), district.district(), threshold));
  }

  private static long stockLevel(Session sql, int warehouse, int district, int threshold)
      throws SQLException {
    int next =
        sql.one(NUMBER, "SELECT nextOrder FROM districts" + IN_DISTRICT, warehouse, district);
    int oldest = next - RECENT_ORDERS;
    return sql.one(
        NUMBER, COUNT_LOW_STOCK, warehouse, threshold, warehouse, district, oldest, next);
  }

  @Override
  public void enqueue(DeliveryJob job) {
    Workers running = requireNonNull(workers, "the workers are not started");
    transact(Kind.ENQUEUE, sql -> sql.insert(JOBS, List.of(job)));
    running.submit(job);
  }

  @Override
  public AutoCloseable startWorkers(int warehouses, Consumer<RuntimeException> onFailure) {
    Workers started = new Workers(warehouses, onFailure);
    workers = started;
    return started::stop;
  }

  /** Returns false if an earlier attempt has committed. */
  private static boolean deliver(Session sql, DeliveryJob job) throws SQLException {
    int warehouse = job.id().warehouse();
    String take = "DELETE FROM deliveries WHERE warehouse = ? AND serial = ?";
    if (sql.update(take, warehouse, job.id().serial()) == 0) {
      return false;
    }
    List<OrderKey> oldest = new ArrayList<>();
    for (int district = 1; district <= Scale.DISTRICTS; district++) {
      oldest.addAll(
          sql.list(row -> NEW_ORDERS.read(row).id(), TAKE_OLDEST_ORDER, warehouse, district));
    }
    sql.update(
        SHIP,
        job.carrier(),
        array(oldest, OrderKey::warehouse),
        array(oldest, OrderKey::district),
        array(oldest, OrderKey::number),
        job.entered().atOffset(ZoneOffset.UTC));
    sql.insert(RESULTS, List.of(new DeliveryResult(job.id(), oldest.size())));
    return true;
  }

  @Override
  public long backlog() {
    Session.Body<Integer> count = sql -> sql.one(NUMBER, "SELECT count(*) FROM deliveries");
    return sessions.with(session -> session.transact(true, () -> {}, count));
  }

  @Override
  public Counts counts() {
    return ledger.counts();
  }

  @Override
  public void forEachRow(Consumer<Record> action) {
    for (SqlTable<?> table : TABLES) {
      sessions.with(session -> {
        session.scan(table, action);
        return table;
      });
    }
  }

  @Override
  public void close() {
    sessions.close();
  }

  private static Customer customer(Session sql, CustomerQuery query) throws SQLException {
    String name = query.lastName();
    String condition = name == null ? " AND customer = ?" : " AND last = ? ORDER BY first";
    return CustomerQuery.middle(
        sql.list(
            CUSTOMERS::read,
            "SELECT * FROM customers" + IN_DISTRICT + condition,
            query.home().warehouse(),
            query.home().district(),
            name == null ? query.number() : name));
  }

  private static <T> Object array(List<T> rows, ToIntFunction<T> column) {
    return rows.stream().mapToInt(column).toArray();
  }

  private <T> T transact(Kind kind, Session.Body<T> body) {
    boolean readOnly = kind == Kind.ORDER_STATUS || kind == Kind.STOCK_LEVEL;
    return ledger.count(
        kind, onRun -> sessions.with(session -> session.transact(readOnly, onRun, body)));
  }

  /**
   * One thread per warehouse, for the jobs of this process. They are handed over in memory, so
   * PostgreSQL pays for no polling.
   */
  private final class Workers {
    private final List<ExecutorService> threads;
    private final Consumer<RuntimeException> onFailure;

    Workers(int warehouses, Consumer<RuntimeException> onFailure) {
      this.threads = Stream.generate(Executors::newSingleThreadExecutor).limit(warehouses).toList();
      this.onFailure = onFailure;
    }

    void submit(DeliveryJob job) {
      threads.get(job.id().warehouse() - 1).execute(() -> run(job));
    }

    private void run(DeliveryJob job) {
      while (!Thread.currentThread().isInterrupted()) {
        try {
          transact(Kind.DELIVERY, sql -> deliver(sql, job));
          return;
        } catch (RuntimeException e) {
          onFailure.accept(e);
        }
      }
    }

    void stop() throws InterruptedException {
      threads.forEach(ExecutorService::shutdownNow);
      for (ExecutorService thread : threads) {
        if (!thread.awaitTermination(1, TimeUnit.MINUTES)) {
          throw new IllegalStateException(
              "a TPC-C delivery transaction did not finish within a minute");
        }
      }
    }
  }
}
