// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.stored;

import static io.kvorum.testkit.stored.StoredRelease.CENTURY;
import static io.kvorum.testkit.stored.StoredRelease.PATIENCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.LeaseOrigin;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The data that each release has stored opens whole, and takes today's writes.
 *
 * <p>A row's last column is the content as 0.11 reads it: the number of entries, and a checksum of
 * their keys, values, commit timestamps and expiries. It never changes. Each store starts twice, so
 * that the second start reads what the first one has left.
 */
@Tag("slow")
@Tag("gate")
class StoredDataTest {

  private static final long YEAR_2100 = Instant.parse("2100-01-01T00:00:00Z").toEpochMilli() << 16;

  /** The entries that end with the lease of a killed process, and those that this test writes. */
  private static final Pattern PASSING =
      Pattern.compile("^(kvorum\\.lock/|services/|today/)|^\\w+/(live|build)/");

  private static final byte[] MOMENT = "moment".getBytes(UTF_8);

  @TempDir Path folder;

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      textBlock =
          """
          0.1, sync-closed,    347 61bc5cc3
          0.1, nosync-killed,  347 d604bb75
          0.1, nowal-killed,   347 6003df4d
          0.2, closed,         313 54a6dcc5
          0.2, killed-nowal,   310 b5f01fe6
          0.3, killed-nosync,  327 3a2b038e
          0.3, killed-nowal,   327 c635b86d
          0.3, service,        5 4cb54ce1
          0.4, clearing,       5 ac5f8a2e
          0.4, held,           10 46e68a65
          0.4, restored,       10 51399bf7
          0.4, forking,        10 51399bf7
          0.5, audited,        1 c57e218
          """)
  void aReplicaWithoutAnAddressOpens(String version, String name, String content) throws Exception {
    StoredRelease stored = new StoredRelease(version, folder, name);
    for (int start = 1; start <= 2; start++) {
      try (stored) {
        holdsAndTakesWrites(stored.start(name), content, start);
      }
    }
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      textBlock =
          """
          0.4,  keeper, 4, 4 f226d513
          0.5,  killed, 4, 2054 8400788a
          0.6,  killed, 4, 143 d2b7e238
          0.8,  killed, 4, 1900 fb16006e
          0.9,  killed, 4, 2836 f86d72b5
          0.11, killed, 4, 5879 953dc8d8
          """)
  void aLoneMemberOpens(String version, String name, int port, String content) throws Exception {
    StoredRelease stored = new StoredRelease(version, folder, name);
    for (int start = 1; start <= 2; start++) {
      try (stored) {
        holdsAndTakesWrites(stored.start(name, port), content, start);
      }
    }
  }

  @Test
  void theClaimsOfAnEarlierReleaseHaveANodeAndNoProcess() throws Exception {
    try (var _ = new StoredRelease("0.3", folder, "killed-nosync");
        var store =
            RocksMvccStore.open(folder.resolve("killed-nosync/store"), StoreOptions.defaults())) {
      assertThat(StateReads.leaseOwners(store, LockKeys.ALL).values())
          .hasSize(5)
          .containsOnly("n1")
          .allMatch(origin -> LeaseOrigin.process(origin) == null);
    }
  }

  /** This is how a cluster older than 0.11 upgrades: all nodes stop, and start on this release. */
  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      textBlock =
          """
          0.2,  three,  1 3 4,   312 30475c02
          0.2,  groups, 5 6 7,   313 b396e3a2
          0.3,  placed, 1 2 3 4, 654 cc84b1ac
          0.5,  three,  1 2 3,   4102 a306c9f0
          0.6,  three,  1 2 3,   70 6e3a5d7e
          0.7,  leased, 1 2 3,   34 2f42e6a8
          0.10, three,  1 2 3,   458 969abe9a
          """)
  void aStoppedClusterStarts(String version, String name, String members, String content)
      throws Exception {
    List<Integer> numbers = Stream.of(members.split(" ", -1)).map(Integer::valueOf).toList();
    StoredRelease stored = new StoredRelease(version, folder, name);
    for (int start = 1; start <= 2; start++) {
      try (stored) {
        List<KvNode> nodes = stored.startCluster(name, numbers);
        await().until(() -> nodes.stream().allMatch(node -> node.ready().isYes()));
        holdsAndTakesWrites(nodes.get(0), content, start);
        await().until(() -> nodes.stream().map(KvNode::hash).distinct().count() == 1);
      }
    }
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      textBlock =
          """
          0.2,  backups,          311 e402178a
          0.2,  backup-stream,    269 545e6d8f
          0.2,  groups-backup,    311 96454d6a
          0.3,  backups,          280 6d29cd04
          0.3,  placed-backups,   654 f74a55c5
          0.4,  clearing-backups, 5 ac5f8a2e
          0.4,  held-backups,     10 51399bf7
          0.4,  bucket/kept,      4 f226d513
          0.5,  backups,          2054 8400788a
          0.5,  assigned,         1 1f5e74f
          0.6,  backups,          143 d2b7e238
          0.7,  backups,          34 2f42e6a8
          0.8,  backups,          1900 fb16006e
          0.9,  backups,          2836 f86d72b5
          0.10, backups,          458 969abe9a
          0.11, backups,          5879 953dc8d8
          """)
  void aBackupRestores(String version, String name, String content) throws Exception {
    try (StoredRelease stored = new StoredRelease(version, folder, name)) {
      holdsAndTakesWrites(stored.restore(name), content, 1);
    }
  }

  /** The backups lack the last commit of a replica of level 2, which had no history. */
  @ParameterizedTest
  @CsvSource({
    "restored today",
    "restored by 0.4",
    "crash before the fork",
    "crash without a log",
    "crash after the fork"
  })
  void aRestoreOfLevelTwoBeginsAHistory(String how) throws Exception {
    try (StoredRelease stored =
        new StoredRelease("0.4", folder, "restored", "held-backups", "held-lost")) {
      Path dir = folder.resolve("restored");
      String note = Files.readString(dir.resolve("RESTORED"));
      switch (how) {
        case "restored today" -> DurableFiles.deleteTree(dir);
        case "crash without a log" ->
            DurableFiles.deleteTree(DurableFiles.list(dir.resolve("raft")).get(0));
        case "crash after the fork" -> stored.start("restored").close();
        default -> {}
      }
      if (how.startsWith("crash")) {
        stored.close();
        Files.writeString(dir.resolve("FORKING"), note);
      }
      ReplicatedKv kv =
          (Files.exists(dir) ? stored.start("restored") : stored.restore("held-backups")).kv();
      kv.put("today".getBytes(UTF_8), MOMENT);
      assertThat(kv.get(MOMENT)).asString(UTF_8).isEqualTo("kept");
      long lost = Long.parseLong(Files.readString(folder.resolve("held-lost")));
      assertThatThrownBy(() -> kv.get(MOMENT, ReadOptions.at(lost)))
          .isInstanceOf(ReadTimestampCompactedException.class)
          .hasMessageContaining("another history");
      assertThat(dir).isDirectoryNotContaining("glob:**/{RESTORED,FORKING}");
    }
  }

  @ParameterizedTest
  @CsvSource({"0.2, closed, backups", "0.4, held, held-backups"})
  void backupsWithKeptCommitsOfVersionOneGoOn(String version, String name, String backups)
      throws Exception {
    try (StoredRelease stored = new StoredRelease(version, folder, name, backups)) {
      KvNode node = stored.start(name);
      try (var _ = node.keepClusterBackups(folder.resolve(backups), CENTURY)) {
        long today = node.kv().put(MOMENT, MOMENT).timestamp();
        await()
            .until(() ->
                BackupFolder.verify(folder.resolve(backups)).spans().stream()
                    .anyMatch(span -> span.last() >= today));
      }
      stored.close();
      assertThat(BackupFolder.verify(folder.resolve(backups)).problems()).isEmpty();
      assertThat(stored.restore(backups).kv().get(MOMENT)).isEqualTo(MOMENT);
    }
  }

  record Person(
      String id, String email, String city, BigDecimal debt, LocalDate born, Instant seen) {}

  record Task(String key, String what, int weight) {}

  @ParameterizedTest
  @CsvSource({"0.6", "0.10"})
  void storedRowsAreFoundAndStoredJobsRun(String version) throws Exception {
    try (StoredRelease stored = new StoredRelease(version, folder, "backups")) {
      ReplicatedKv kv = stored.restore("backups").kv();
      Table<String, Person> people =
          Table.builder("people", Person.class, "id", String.class)
              .uniqueIndex("by-email", "email")
              .index("by-city", "city", "born")
              .open(kv);
      assertThat(people.entriesBy("by-city").under("Rome").map(KvEntry::getKey).stream())
          .containsExactly("ann", "bob");
      assertThat(requireNonNull(people.getBy("by-email", "bob@example.com")).born())
          .isEqualTo(LocalDate.of(2000, 2, 3));

      Set<String> done = ConcurrentHashMap.newKeySet();
      WorkQueue<Task> mail = WorkQueue.builder("mail", Task.class).added("weight", 1).open(kv);
      try (Workers _ = mail.work(2, job -> done.add(job.payload().what()))) {
        await()
            .untilAsserted(() ->
                assertThat(done)
                    .contains("plain", "chosen", "failed", "postponed", "running 1", "hourly"));
      }
      assertThat(done).doesNotContain("dead", "cancelled", "in a century");
    }
  }

  @Test
  void aGroupWithoutRoutesIsRestored() throws Exception {
    try (StoredRelease stored = new StoredRelease("0.11", folder, "grouped-backups")) {
      KvNode node = stored.restore("grouped-backups");
      assertThat(List.of(node.kv(), node.groups().get("side").kv()))
          .allSatisfy(kv -> assertThat(kv.get(MOMENT)).asString(UTF_8).isEqualTo("last"));
    }
  }

  record Member(long id, String email, String name, int cents) {
    Account toAccount() {
      List<String> words = List.of(name.split(" ", 2));
      String family = words.size() > 1 ? words.getLast() : "";
      return new Account(email, id, words.getFirst(), family, BigDecimal.valueOf(cents, 2));
    }
  }

  record Account(String email, long id, String given, String family, BigDecimal credit) {
    Member toMember() {
      String name = String.join(" ", given, family).strip();
      return new Member(id, email, name, credit.unscaledValue().intValueExact());
    }
  }

  /** Each migration is named after its phase. The half-done ones have many rows. */
  @Test
  void storedMigrationsGoOn() throws Exception {
    Map<String, Integer> rows =
        Map.of(
            "declared",
            4,
            "copying",
            519,
            "ready",
            4,
            "completing",
            519,
            "complete",
            4,
            "rolling",
            519);
    try (StoredRelease stored = new StoredRelease("0.11", folder, "killed")) {
      ReplicatedKv kv = stored.start("killed", 4).kv();
      rows.forEach((name, count) -> {
        Table<Long, Member> members =
            Table.builder(name + "-old", Member.class, "id", Long.class)
                .index("by-name", "name")
                .open(kv);
        Table<String, Account> accounts =
            Table.builder(name + "-new", Account.class, "email", String.class)
                .uniqueIndex("by-id", "id")
                .migratedFrom(members, Member::toAccount, Account::toMember)
                .open(kv);
        if (name.equals("rolling")) {
          accounts.migration().rollBack();
        }
        accounts.migration().start();
        accounts.migration().complete();
        assertThat(accounts.entriesBy("by-id").map(KvEntry::getValue).stream())
            .as(name)
            .hasSize(count)
            .contains(new Account("edited@example.com", 2, "Bo", "", new BigDecimal("2.50")));
      });
    }
  }

  private static void holdsAndTakesWrites(KvNode node, String content, long start)
      throws IOException {
    List<ReplicatedKv> stores = new ArrayList<>(List.of(node.kv()));
    if (!node.groups().ranges().isEmpty()) {
      stores.add(node.groups().sharded()); // too: the routes of 0.2 leave the first group out
    }
    assertThat(content(stores)).isEqualTo(content);

    ReplicatedKv kv = stores.get(stores.size() - 1);

    assertThat(kv.counter("today/starts").increment()).isEqualTo(start);
    KvMap<String, Long> tokens = kv.map("today/tokens/", Codec.utf8(), Codec.int64());
    try (Lease lease = Lease.open(kv, PATIENCE);
        HeldLock lock = lease.lock("today", PATIENCE)) {
      tokens.guardedBy(lock).put("newest", lock.token(), CENTURY);
      assertThat(tokens.get("newest")).isEqualTo(lock.token());
    }
  }

  private static String content(List<ReplicatedKv> stores) throws IOException {
    CRC32C checksum = new CRC32C();
    int entries = 0;
    for (ReplicatedKv kv : stores) {
      try (MvccCursor cursor = kv.openCursor(KeyRange.all())) {
        while (cursor.next()) {
          long expiry = cursor.expireAt();
          if ((expiry != 0 && expiry < YEAR_2100)
              || PASSING.matcher(new String(cursor.key(), ISO_8859_1)).find()) {
            continue;
          }
          entries++;
          checksum.update(cursor.key());
          checksum.update(
              ByteBuffer.allocate(16).putLong(cursor.commitTs()).putLong(expiry).flip());
          checksum.update(cursor.isLarge() ? large(kv, cursor.key()) : cursor.value());
        }
      }
    }
    return entries + " " + Long.toHexString(checksum.getValue());
  }

  private static byte[] large(ReplicatedKv kv, byte[] key) throws IOException {
    try (LargeValue value = requireNonNull(kv.openStream(key), new String(key, UTF_8))) {
      return value.readAllBytes();
    }
  }
}
