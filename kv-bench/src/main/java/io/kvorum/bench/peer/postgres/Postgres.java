// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import io.kvorum.bench.cold.Archive;
import io.kvorum.bench.driver.Access;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Target;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.TargetFactory;
import io.kvorum.bench.tatp.Register;
import io.kvorum.bench.tpcc.Database;
import io.kvorum.bench.whole.Purchases;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A primary and two standbys, each started by the process of its host. Terminals run in those
 * processes, or in a fourth one without a server. They always call the primary.
 *
 * <p>For jobs, a table is the queue, and the three hosts have workers. A worker deletes the oldest
 * row that is not locked, runs the handler, and commits.
 */
public final class Postgres implements TargetFactory {

  private static final String TAKE =
      "DELETE FROM jobs WHERE id = (SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING payload";

  @Override
  public Target start(Path folder, Place place) throws IOException, InterruptedException {
    Path shared = folder.resolveSibling("servers");
    return new Host(
        Endpoint.of(shared, place, 0),
        place.self() < place.ports().size() ? Server.start(shared, place) : null,
        place.self() == 0);
  }

  private static final class Host implements Target {
    private final Endpoint primary;
    private final @Nullable Server server;
    private final boolean isPrimary;
    private @Nullable PostgresDatabase database;
    private @Nullable PostgresRegister register;
    private @Nullable PostgresArchive archive;
    private @Nullable PostgresPurchases purchases;

    Host(Endpoint primary, @Nullable Server server, boolean isPrimary) {
      this.primary = primary;
      this.server = server;
      this.isPrimary = isPrimary;
    }

    @Override
    public Set<Access> offers() {
      return Set.of(
          Access.WORK,
          Access.TPCC,
          Access.TATP,
          Access.TATP_READ,
          Access.COLD,
          Access.COLD_READ,
          Access.WHOLE);
    }

    @Override
    public Map<String, String> settings() {
      Map<String, String> settings = new LinkedHashMap<>();
      settings.put("version", server == null ? "" : server.version());
      settings.put("durability", "WAL fsynced by the primary and one of two standbys");
      settings.put("other settings", server == null ? "" : String.join(", ", server.settings()));
      settings.put("terminals", "SERIALIZABLE, " + String.join(", ", Session.SETTINGS));
      settings.put("jobs", "VACUUM ANALYZE before each round; " + TAKE);
      settings.put("cold and whole workloads", String.join(", ", PostgresArchive.SETTINGS));
      return settings;
    }

    @Override
    public boolean leads() {
      return isPrimary;
    }

    /* No keys are loaded, so this is the commit that shows whether the delays apply. */
    @Override
    public void beforeRound() {
      try (Connection connection = primary.connect();
          Statement sql = connection.createStatement()) {
        sql.execute("CREATE TABLE IF NOT EXISTS jobs (id bigserial PRIMARY KEY, payload text)");
      } catch (SQLException | IOException e) {
        throw new LoadFailedException("the queue could not be created: " + e, e);
      }
    }

    @Override
    public Database openDatabase() {
      database = new PostgresDatabase(primary);
      return database;
    }

    @Override
    public Register openRegister() {
      register = new PostgresRegister(primary);
      return register;
    }

    @Override
    public Archive openArchive() {
      archive = new PostgresArchive(primary);
      return archive;
    }

    @Override
    public Purchases openPurchases() {
      purchases = new PostgresPurchases(primary);
      return purchases;
    }

    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      return CompletableFuture.failedFuture(
          new UnsupportedOperationException(
              "the PostgreSQL benchmark does not support key-value puts"));
    }

    @Override
    public void fill(Workload workload, int count) {
      try (Connection connection = primary.connect();
          Statement sql = connection.createStatement()) {
        sql.execute(
            "INSERT INTO jobs (payload) SELECT '"
                + JOB_PAYLOAD
                + "' FROM generate_series(1, "
                + count
                + " - (SELECT count(*) FROM jobs))");
        sql.execute("VACUUM ANALYZE jobs");
      } catch (SQLException | IOException e) {
        throw new LoadFailedException("the queue could not be filled: " + e, e);
      }
    }

    @Override
    public AutoCloseable work(int workers, JobHandler handler) {
      AtomicBoolean isOver = new AtomicBoolean();
      CountDownLatch connected = new CountDownLatch(workers);
      ExecutorService threads = Executors.newFixedThreadPool(workers);
      List<Future<Long>> loops =
          Stream.generate(() -> threads.submit(() -> loop(handler, connected, isOver)))
              .limit(workers)
              .toList();
      return () -> {
        isOver.set(true);
        try {
          for (Future<Long> loop : loops) {
            loop.get(1, TimeUnit.MINUTES);
          }
        } finally {
          threads.shutdownNow();
        }
      };
    }

    /** Returns the characters that it has received. */
    private long loop(JobHandler handler, CountDownLatch connected, AtomicBoolean isOver)
        throws Exception {
      long received = 0;
      try (Connection connection = primary.connect();
          PreparedStatement take = connection.prepareStatement(TAKE)) {
        connection.setAutoCommit(false);
        connected.countDown();
        boolean isReady = connected.await(1, TimeUnit.MINUTES);
        while (isReady && !isOver.get()) {
          try (ResultSet job = take.executeQuery()) {
            if (!job.next()) {
              break;
            }
            received += job.getString(1).length();
          }
          handler.run();
          connection.commit();
        }
      }
      return received;
    }

    @Override
    public void close() {
      if (database != null) {
        database.close();
      }
      if (register != null) {
        register.close();
      }
      if (archive != null) {
        archive.close();
      }
      if (purchases != null) {
        purchases.close();
      }
      if (server != null) {
        server.close();
      }
    }
  }
}
