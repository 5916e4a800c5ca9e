// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.Job;
import io.kvorum.records.JobState;
import io.kvorum.records.QueuedJob;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.TestClock;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The code of the guides to tables and queues. */
@KvorumTest
class RecordsGuideTest {

  private final ReplicatedKv kv;
  private final BlockingQueue<Object> sent = new LinkedBlockingQueue<>();

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  RecordsGuideTest(ReplicatedKv kv) {
    this.kv = kv;
    kv.deletePrefix(new byte[0]);
  }

  private void publish(String id, Object event) {
    assertThat(id).isNotEmpty();
    send(event);
  }

  private void send(Object message) {
    sent.add(message);
  }

  private Object nextSent() throws InterruptedException {
    return sent.poll(1, TimeUnit.MINUTES);
  }

  @Test
  void compositeKey() {
    // guide: composite
    record LineKey(long order, int number) {}
    record Line(LineKey id, String sku, int quantity) {}
    Table<LineKey, Line> lines = Table.builder("lines", Line.class, "id", LineKey.class).open(kv);

    lines.insert(new Line(new LineKey(7, 1), "tea", 2));
    Line first = lines.get(new LineKey(7, 1));
    List<Line> ofOrder = lines.entries().under(7L).map(KvEntry::getValue).stream().toList();
    // guide ends
    lines.insert(new Line(new LineKey(8, 1), "milk", 1));
    assertThat(ofOrder).containsExactly(first);
    assertThat(lines.entries().under(7L).count()).isOne();
  }

  @Test
  void exchange() {
    record Guest(String name, String seat) {}
    Table<String, Guest> guests =
        Table.builder("guests", Guest.class, "name", String.class)
            .uniqueIndex("by-seat", "seat")
            .open(kv);
    guests.insertAll(List.of(new Guest("ann", "1A"), new Guest("bob", "1B")));
    // guide: exchange
    kv.transact(tx -> {
      guests.in(tx).update("ann", old -> new Guest(old.name(), null)); // frees seat 1A
      guests.in(tx).update("bob", old -> new Guest(old.name(), "1A")); // frees seat 1B
      return guests.in(tx).update("ann", old -> new Guest(old.name(), "1B"));
    });
    // guide ends
    assertThat(guests.entriesBy("by-seat").map(KvEntry::getValue).stream())
        .containsExactly(new Guest("bob", "1A"), new Guest("ann", "1B"));
  }

  @Test
  void hotSum() {
    record Shop(int id, int taxPercent) {}
    record Line(int id, long cents) {}
    Table<Integer, Shop> shops = Table.builder("shops", Shop.class, "id", Integer.class).open(kv);
    Table<Integer, Line> lines = Table.builder("lines", Line.class, "id", Integer.class).open(kv);
    shops.insert(new Shop(7, 20));
    List<Line> sold = List.of(new Line(1, 60), new Line(2, 40));
    long net = 100;
    // guide: sum
    kv.transact(tx -> {
      long gross = net + net * shops.in(tx).get(7).taxPercent() / 100;
      kv.counter("revenue/7").add(tx, gross); // instead of a field of the shop
      lines.in(tx).insertAll(sold);
      return gross;
    });
    // guide ends
    assertThat(kv.counter("revenue/7").get()).isEqualTo(120);
  }

  @Test
  void tables() {
    // javadoc: Table
    record User(String id, String email, String city, LocalDate joined) {}

    Table<String, User> users =
        Table.builder("users", User.class, "id", String.class) // "id" is the primary key
            .uniqueIndex("by-email", "email")
            .index("by-city", "city", "joined")
            .open(kv);

    users.insert(new User("ann", "ann@example.com", "Oslo", LocalDate.of(2024, 5, 1)));
    users.update("ann", old -> new User(old.id(), old.email(), "Rome", old.joined()));
    User ann = users.getBy("by-email", "ann@example.com");
    // javadoc ends
    String token = null;
    // guide: page
    KvPage<User> newestInRome =
        users
            .entriesBy("by-city")
            .under("Rome") // equal to the leading fields
            .from(LocalDate.of(2024, 1, 1)) // a range of the next field
            .reverse()
            .map(KvEntry::getValue)
            .page(token, 20); // null, or next() of the previous page
    // guide ends
    assertThat(newestInRome.items()).containsExactly(ann);

    secondVersion();
    assertThat(users.get("bob")).isEqualTo(new User("bob", "b@", "Oslo", LocalDate.EPOCH));
  }

  private void secondVersion() {
    // guide: change
    // before: record User(String id, String email, String city, LocalDate joined) {}
    record User(String id, String email, String town, int points, Optional<String> phone) {}

    Table<String, User> users =
        Table.builder("users", User.class, "id", String.class)
            .added("points", 0) // for the rows that the old version creates
            .renamed("city", "town")
            .removed("joined", LocalDate.EPOCH) // what the old version reads in new rows
            .uniqueIndex("by-email", "email")
            .index("by-points", "points")
            .open(kv);
    // guide ends
    assertThat(users.entriesBy("by-points").under(0).map(KvEntry::getValue).stream())
        .containsExactly(new User("ann", "ann@example.com", "Rome", 0, Optional.empty()));
    users.insert(new User("bob", "b@", "Oslo", 5, Optional.of("1")));
  }

  private String chargeCard(String idempotencyKey, long cents) {
    send(cents);
    return idempotencyKey;
  }

  @Test
  void queues() throws Exception {
    KvMap<String, String> receipts = kv.map("receipts/", Codec.utf8(), Codec.utf8());
    // javadoc: WorkQueue
    record Charge(String order, long cents) {}
    WorkQueue<Charge> charges = WorkQueue.builder("charges", Charge.class).open(kv);

    kv.transact(tx -> charges.in(tx).enqueue(new Charge("o1", 450))); // with other writes
    charges.enqueue(new Charge("o2", 900), Duration.ofDays(14)); // for later

    Workers workers =
        charges.work(
            8, // threads in this process
            job -> {
              Charge charge = job.payload();
              String receipt = chargeCard(job.id(), charge.cents()); // at least once
              job.complete(tx -> receipts.in(tx).put(charge.order(), receipt)); // exactly once
            });
    // javadoc ends
    try (workers) {
      assertThat(nextSent()).isEqualTo(450L);
    }
    assertThat(receipts.keys().stream()).containsExactly("o1");
    assertThat(charges.statistics().depth()).isOne();
  }

  @Test
  void aJobWaitsOrCompletes() {
    record Parcel(String order) {}
    KvMap<String, String> states = kv.map("states/", Codec.utf8(), Codec.utf8());
    WorkQueue<Parcel> parcels = WorkQueue.builder("parcels", Parcel.class).open(kv);
    states.put("o1", "paid");
    String paid = parcels.enqueue(new Parcel("o1"));
    String unpaid = parcels.enqueue(new Parcel("o2"));
    // javadoc: Job
    Workers workers =
        parcels.work(
            4,
            (Job<Parcel> job) -> {
              String order = job.payload().order();
              if ("paid".equals(states.get(order))) {
                job.complete(tx -> states.in(tx).put(order, "shipped")); // commits exactly once
              } else {
                job.postpone(Duration.ofHours(1)); // uses no attempt
              }
            });
    // javadoc ends
    try (workers) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              parcels.find(paid).isEmpty()
                  && parcels.find(unpaid).orElseThrow().state() == JobState.DELAYED);
    }
    assertThat(states.get("o1")).isEqualTo("shipped");
    assertThat(states.get("o2")).isNull();
  }

  @Test
  void verbs() {
    // guide: verbs
    record Expiry(String order) {}
    WorkQueue<Expiry> expiries = WorkQueue.builder("expiries", Expiry.class).open(kv);

    expiries.enqueueIfAbsent("o1", new Expiry("o1"), Duration.ofHours(1)); // false if it exists
    expiries.reschedule("o1", Duration.ofDays(1));
    KvPage<QueuedJob<Expiry>> page = expiries.jobs(JobState.DELAYED, null, 50);
    boolean inTime = kv.transact(tx -> expiries.in(tx).cancel("o1")); // with the payment
    // guide ends
    assertThat(page.items()).map(QueuedJob::id).containsExactly("o1");
    assertThat(inTime).isTrue();
  }

  // guide: refresh
  record Refresh(String page) {} // its queue is orderedBy(Refresh::page)

  static boolean requestRefresh(WorkQueue<Refresh> queue, Transaction tx, String page) {
    return queue.in(tx).enqueueIfAbsent(page + "/a", new Refresh(page))
        || queue.in(tx).enqueueIfAbsent(page + "/b", new Refresh(page));
  }

  // guide ends

  @Test
  void oneJobRunsAndOneWaits() throws InterruptedException {
    WorkQueue<Refresh> queue =
        WorkQueue.builder("refreshes", Refresh.class).orderedBy(Refresh::page).open(kv);
    Supplier<Boolean> request = () -> kv.transact(tx -> requestRefresh(queue, tx, "home"));
    Semaphore mayEnd = new Semaphore(0);
    assertThat(request.get()).isTrue();
    try (Workers _ =
        queue.work(
            2,
            job -> {
              send(job.id());
              mayEnd.acquire();
            })) {
      for (String running : List.of("home/a", "home/b")) {
        assertThat(nextSent()).isEqualTo(running);
        assertThat(List.of(request.get(), request.get())).containsExactly(true, false);
        assertThat(sent).isEmpty();
        mayEnd.release();
      }
      assertThat(nextSent()).isEqualTo("home/a");
      mayEnd.release();
    }
  }

  @Test
  void recurring() {
    // guide: recurring
    record Report(String kind) {}
    Schedule nightly = Schedule.cron("30 2 * * *", ZoneId.of("Europe/Berlin"));
    WorkQueue<Report> reports =
        WorkQueue.builder("reports", Report.class)
            .recurring("sales", nightly, new Report("sales"))
            .recurring("stock", Schedule.every(Duration.ofMinutes(5)), new Report("stock"))
            .open(kv);
    // guide ends
    assertThat(reports.nextOccurrences()).containsOnlyKeys("sales", "stock");
  }

  @Test
  void delayedJob(TestClock clock) throws InterruptedException {
    record Reminder(String to) {}
    // guide: delayed
    WorkQueue<Reminder> reminders = WorkQueue.builder("reminders", Reminder.class).open(kv);
    String id = reminders.enqueue(new Reminder("ann"), Duration.ofDays(14));
    BlockingQueue<Reminder> ran = new LinkedBlockingQueue<>();

    try (Workers _ = reminders.work(1, job -> ran.add(job.payload()))) {
      assertThat(reminders.find(id).orElseThrow().state()).isEqualTo(JobState.DELAYED);
      clock.advance(Duration.ofDays(14));
      assertThat(ran.poll(1, TimeUnit.MINUTES)).isEqualTo(new Reminder("ann"));
    }
    // guide ends
  }

  @Test
  void outbox() throws Exception {
    // guide: outbox
    record Event(String order, String status) {}
    WorkQueue<Event> outbox =
        WorkQueue.builder("outbox", Event.class).orderedBy(Event::order).open(kv);
    Workers publishers = outbox.work(4, job -> publish(job.id(), job.payload()));
    // guide ends
    try (publishers) {
      List<Event> events = List.of(new Event("o1", "placed"), new Event("o1", "paid"));
      outbox.enqueue(events.get(0), Duration.ofMillis(200));
      outbox.enqueue(events.get(1));
      assertThat(List.of(nextSent(), nextSent())).isEqualTo(events);
    }
  }
}
