// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.erasure;

import static io.kvorum.testkit.erasure.Marks.gone;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Update;
import io.kvorum.api.lock.Lease;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Data of every kind. A seed chooses the numbers whose data has {@link Marks} and is deleted. Each
 * of the three steps may run in another process.
 */
final class MarkedData {
  static final long SEED = Long.getLong("kvorum.seed", 1);
  static final Duration PATIENCE = Duration.ofMinutes(2);
  static final KeyRange MOVED = KeyRange.prefix(bytes("moved/"));
  static final List<String> KINDS =
      List.of(
          "key",
          "value",
          "overwritten",
          "moved",
          "prefix",
          "expired",
          "early",
          "row",
          "indexed",
          "field",
          "migrated",
          "job",
          "done",
          "dead",
          "recurring",
          "large",
          "session",
          "outcome");

  record User(String name, String email, String note) {}

  record Slim(String name, String email) {}

  record Member(long id, String email) {}

  record Account(String email, long id) {}

  record Mail(String to) {}

  private static final int NUMBERS = 40;
  private static final int LARGE_BYTES = 5 << 18;

  private final ReplicatedKv kv;
  private final List<Integer> doomed;
  private final List<Integer> kept;

  MarkedData(ReplicatedKv kv) {
    Random random = new Random(SEED);
    this.kv = kv.withTimeout(PATIENCE);
    this.doomed = numbers().filter(i -> i == 0 || (i > 1 && random.nextBoolean())).toList();
    this.kept = numbers().filter(i -> !doomed.contains(i)).toList();
  }

  void write() {
    map("plain/").putAll(entries("key", "value"));
    map("moved/").putAll(entries("moved", "moved"));
    map("tenant/").putAll(entries("prefix", "prefix"));
    numbers().forEach(i -> map("changed/").put("k" + i, text("overwritten", i)));
    Table.builder("users", User.class, "name", String.class)
        .uniqueIndex("email", "email")
        .open(kv)
        .putAll(
            numbers()
                .map(i -> new User(text("row", i), text("indexed", i), gone("field", i)))
                .toList());
    members().putAll(numbers().map(i -> new Member(i, text("migrated", i))).toList());
    map("codes/").put(gone("early", 0), "deleted before it expires", Duration.ofDays(1_000));
    kv.putStream(bytes("large/0"), new ByteArrayInputStream(large(gone("large", 0))));
    kv.putStream(bytes("large/1"), new ByteArrayInputStream(large("stays")));

    WorkQueue<Mail> mails = mails();
    mails.enqueue(new Mail(gone("done", 0)));
    mails.enqueue(new Mail(gone("dead", 0)));
    mails.enqueue(new Mail("dead"));
    try (var _ =
        mails.work(
            1,
            job -> {
              if (job.payload().to().contains("dead")) {
                job.giveUp("refused by " + job.payload().to());
              }
            })) {
      await()
          .atMost(PATIENCE)
          .until(() -> mails.statistics().deadLetters() == 2 && mails.statistics().depth() == 0);
    }
    numbers()
        .forEach(i -> mails.enqueue(new Mail(text("job", i)), Duration.ofDays(i % 2 * 1_000L)));
    mails.putRecurring(
        "digest", Schedule.every(Duration.ofDays(300)), new Mail(gone("recurring", 0)));
  }

  void delete() {
    for (int i : doomed) {
      map("plain/").remove(gone("key", i));
      map("moved/").remove(gone("moved", i));
      map("changed/").put("k" + i, "new");
      assertThat(users().remove(gone("row", i))).isTrue();
    }
    kv.deletePrefix(bytes("tenant/gone"));
    kv.delete(bytes("large/0"));
    map("codes/").remove(gone("early", 0));
    assertThat(users().eraseRemovedFields()).isEqualTo(kept.size());
    assertThat(mails().removeIf(mail -> mail.to().startsWith("gone"))).isEqualTo(doomed.size() + 2);
    Table<String, Account> accounts =
        Table.builder("accounts", Account.class, "email", String.class)
            .migratedFrom(
                members(),
                old -> new Account(old.email(), old.id()),
                now -> new Member(now.id(), now.email()))
            .usesOldTable()
            .open(kv);
    accounts.migration().start();
    accounts.migration().complete();
    doomed.forEach(i -> assertThat(accounts.remove(gone("migrated", i))).isTrue());

    // The outcome of a refused update has the value that it has found.
    byte[] key = bytes("once/" + gone("outcome", 0));
    kv.put(key, key);
    assertThat(kv.update(Update.putIfAbsent(key, new byte[1])).found()).isEqualTo(key);
    kv.delete(key);
    try (Lease lease = Lease.open(kv, PATIENCE)) {
      lease.register(map("online/"), gone("session", 0), gone("session", 1));
      lease.lock(gone("session", 2), PATIENCE).close();
    }
    map("codes/").put(gone("expired", 0), gone("expired", 1), Duration.ofMillis(1));
    await().atMost(PATIENCE).until(() -> map("codes/").get(gone("expired", 0)) == null);
  }

  void checkLiveData() throws IOException {
    for (String prefix : List.of("plain/", "moved/", "tenant/")) {
      assertThat(map(prefix).entries().stream().map(entry -> entry.getKey() + entry.getValue()))
          .containsExactlyInAnyOrderElementsOf(kept.stream().map(i -> live(i) + live(i)).toList());
    }
    Table<String, Slim> users = users();
    assertThat(users.entries().count()).isEqualTo(kept.size());
    kept.forEach(
        i -> assertThat(users.getBy("email", live(i))).isEqualTo(new Slim(live(i), live(i))));
    numbers()
        .forEach(i ->
            assertThat(map("changed/").get("k" + i)).isEqualTo(kept.contains(i) ? live(i) : "new"));
    assertThat(
            Table.builder("accounts", Account.class, "email", String.class)
                .replaces("members")
                .open(kv)
                .entries()
                .count())
        .isEqualTo(kept.size());
    assertThat(mails().deadLetters().stream().map(letter -> letter.payload().orElseThrow()))
        .containsExactly(new Mail("dead"));
    assertThat(mails().statistics().depth()).isEqualTo(kept.size());
    try (LargeValue value = kv.openStream(bytes("large/1"))) {
      assertThat(value).hasBinaryContent(large("stays"));
    }
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private Table<String, Slim> users() {
    return Table.builder("users", Slim.class, "name", String.class)
        .uniqueIndex("email", "email")
        .removed("note", "")
        .open(kv);
  }

  private Table<Long, Member> members() {
    return Table.builder("members", Member.class, "id", Long.class).open(kv);
  }

  private WorkQueue<Mail> mails() {
    return WorkQueue.builder("mails", Mail.class).orderedBy(Mail::to).open(kv);
  }

  private KvMap<String, String> map(String prefix) {
    return kv.map(prefix, Codec.utf8(), Codec.utf8());
  }

  private Map<String, String> entries(String keys, String values) {
    Map<String, String> entries = new TreeMap<>();
    numbers().forEach(i -> entries.put(text(keys, i), text(values, i)));
    return entries;
  }

  private String text(String kind, int number) {
    return doomed.contains(number) ? gone(kind, number) : live(number);
  }

  private static String live(int number) {
    return "live-" + number;
  }

  private static Stream<Integer> numbers() {
    return IntStream.range(0, NUMBERS).boxed();
  }

  private static byte[] large(String text) {
    return bytes((text + " ".repeat(LARGE_BYTES / 4)).repeat(4));
  }
}
