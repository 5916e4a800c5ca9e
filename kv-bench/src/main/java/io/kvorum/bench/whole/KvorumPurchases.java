// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.whole;

import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.Kv;
import io.kvorum.records.Table;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/** The purchases in a table. An import or export is the command {@code kv} in a JVM of its own. */
public final class KvorumPurchases implements Purchases {

  private static final String NAME = "purchases";
  private static final String ADDED = "by-email";
  private static final Duration LONGEST_COMMAND = Duration.ofMinutes(30);

  private final ReplicatedKv kv;
  private final String address;
  private final Path folder;
  private final Table<Long, Purchase> table;

  /**
   * Opens the table.
   *
   * @param address of a node, for the command
   */
  public KvorumPurchases(ReplicatedKv kv, String address, Path folder) {
    this.kv = kv.withTimeout(Duration.ofMinutes(1));
    this.address = address;
    this.folder = folder;
    this.table = declaration().open(this.kv);
  }

  private static Table.Builder<Long, Purchase> declaration() {
    return Table.builder(NAME, Purchase.class, "id", Long.class)
        .uniqueIndex("by-receipt", "receipt")
        .index("by-customer", "customer", "created")
        .index("by-time", "created");
  }

  @Override
  public Path folder() {
    return folder;
  }

  @Override
  public void importFrom(Path file) {
    run("import", file);
  }

  @Override
  public void exportTo(Path file) {
    run("export", file);
  }

  /* The class path is that of this process, so an earlier release runs its own command. */
  private void run(String verb, Path file) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classes = System.getProperty("java.class.path");
    ProcessBuilder command = new ProcessBuilder(java, "-cp", classes, Kv.class.getName());
    command.command().addAll(List.of("tables", verb, "--at", address, NAME, file.toString()));
    try {
      Path output = folder.resolve("kv-tables.log");
      Process process = command.redirectErrorStream(true).redirectOutput(output.toFile()).start();
      try {
        if (!process.waitFor(LONGEST_COMMAND) || process.exitValue() != 0) {
          throw new IllegalStateException(
              "kv tables " + verb + " has failed or hangs: " + Files.readString(output));
        }
      } finally {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  @Override
  public long sumOfCents() {
    return table.entries().stream().mapToLong(entry -> entry.getValue().cents()).sum();
  }

  @Override
  public void addIndex() {
    var _ = declaration().index(ADDED, "email").open(kv);
  }

  @Override
  public long backfill() {
    return table.backfill(
        UUID.randomUUID().toString(), (tx, row) -> table.in(tx).put(revised(row)));
  }

  @Override
  public long removeBefore(Instant time) {
    return table.entriesBy("by-time").to(time).removeAll();
  }

  @Override
  public void tidy() {
    var _ = table.dropIndex(ADDED);
  }

  @Override
  public boolean exists(long id) {
    return table.get(id) != null;
  }

  @Override
  public boolean revise(long id) {
    return table.update(id, KvorumPurchases::revised) != null;
  }

  private static Purchase revised(Purchase old) {
    return new Purchase(
        old.id(),
        old.receipt(),
        old.customer(),
        old.created(),
        old.cents(),
        old.email(),
        old.address(),
        old.revision() + 1);
  }

  @Override
  public List<Purchase> page(int customer) {
    return table
        .entriesBy("by-customer")
        .under(customer)
        .map(KvEntry::getValue)
        .page(null, PAGE)
        .items();
  }
}
