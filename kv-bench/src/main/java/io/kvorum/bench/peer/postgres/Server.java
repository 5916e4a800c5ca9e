// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.peer.Place;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The server of one host, from Debian's package: the primary on the first, otherwise a standby. */
final class Server implements AutoCloseable {

  /** As in a Raft group of three, a commit waits for two of the three copies. */
  private static final List<String> SETTINGS =
      List.of(
          "synchronous_standby_names=ANY 1 (*)",
          "max_wal_size=4GB",
          "wal_keep_size=128MB", // or one base backup recycles the WAL that the other needs
          "max_connections=200",
          "max_pred_locks_per_transaction=1024",
          "log_min_messages=log"); // conflicts are not logged

  private static final Path INSTALLED = Path.of("/usr/lib/postgresql");

  /** The server refuses to run as root, so root runs it as the package's user. */
  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

  private static final String USER = Endpoint.USER;
  private static final int PATIENCE_SECONDS = 120;

  private final Path folder;
  private final Path programs;
  private final Endpoint endpoint;
  private final List<Process> running = new ArrayList<>();
  private final List<String> settings = new ArrayList<>(SETTINGS);
  private String version = "";

  private Server(Endpoint endpoint, long memoryBytes) throws IOException {
    settings.add("shared_buffers=" + (memoryBytes == 0 ? "1GB" : (memoryBytes >> 10) + "kB"));
    this.endpoint = endpoint;
    this.folder = endpoint.folder();
    try (Stream<Path> versions =
        Files.isDirectory(INSTALLED) ? Files.list(INSTALLED) : Stream.of()) {
      programs =
          versions
              .map(each -> each.resolve("bin"))
              .filter(bin -> Files.exists(bin.resolve("initdb")))
              .max(Comparator.naturalOrder())
              .orElseThrow(() ->
                  new LoadFailedException(
                      "no PostgreSQL server is installed in " + INSTALLED, null));
    }
  }

  /** A standby waits for the primary, and returns once it can confirm commits. */
  static Server start(Path folder, Place place) throws IOException, InterruptedException {
    Server server = new Server(Endpoint.of(folder, place, place.self()), place.memoryBytes());
    try {
      if (place.self() == 0) {
        server.startPrimary(place.hosts());
      } else {
        server.startStandby("standby" + place.self(), Endpoint.of(folder, place, 0));
      }
      return server;
    } catch (IOException | InterruptedException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private void startPrimary(List<String> hosts) throws IOException, InterruptedException {
    createFolder();
    run(
        "initdb",
        "--pgdata=primary",
        "--username=" + USER,
        "--auth=scram-sha-256",
        "--pwfile=" + endpoint.passwordFile(),
        "--no-locale",
        "--no-sync");
    Files.write(
        folder.resolve("primary/pg_hba.conf"),
        hosts.stream()
            .map(host -> "host all,replication all " + host + "/32 scram-sha-256")
            .toList());
    serve("primary");
  }

  private void startStandby(String name, Endpoint primary)
      throws IOException, InterruptedException {
    await("the primary", primary, "SELECT 1");
    run(
        "pg_basebackup",
        "--pgdata=" + name,
        "--write-recovery-conf",
        "--checkpoint=fast",
        "--no-sync",
        "--create-slot",
        "--slot=" + name,
        "--username=" + USER,
        "--host=" + primary.host(),
        "--port=" + primary.port());
    serve(name);
    await(
        "the replication to " + name,
        primary,
        "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'quorum' AND application_name = '"
            + name
            + "'");
  }

  List<String> settings() {
    return settings;
  }

  String version() {
    return version;
  }

  private void createFolder() throws IOException {
    Files.createDirectory(
        folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Path file = Files.writeString(endpoint.passwordFile(), UUID.randomUUID().toString());
    if (IS_ROOT) {
      var owner =
          folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(USER);
      Files.setOwner(file, owner);
      Files.setOwner(folder, owner);
      for (String ofThisRun : List.of("..", "../..")) {
        Files.setPosixFilePermissions(
            folder.resolve(ofThisRun), PosixFilePermissions.fromString("rwx--x--x"));
      }
    }
  }

  private void serve(String name) throws IOException, InterruptedException {
    List<String> options =
        new ArrayList<>(
            List.of("-D", name, "-h", endpoint.host(), "-p", "" + endpoint.port(), "-k", ""));
    options.add("--cluster_name=" + name);
    settings.forEach(setting -> options.add("--" + setting));
    launch("postgres", options.toArray(String[]::new));
    version = "PostgreSQL " + await("the " + name, endpoint, "SHOW server_version");
  }

  /** Waits until a server answers the query with a row, and returns its first column. */
  private String await(String what, Endpoint server, String query) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    Exception refusal = null;
    while (running.stream().allMatch(Process::isAlive) && System.nanoTime() - end < 0) {
      try (Connection connection = server.connect();
          ResultSet rows = connection.createStatement().executeQuery(query)) {
        if (rows.next()) {
          return rows.getString(1);
        }
      } catch (SQLException | IOException e) {
        refusal = e;
      }
      Thread.sleep(200);
    }
    throw failure(what, refusal);
  }

  private void run(String program, String... arguments) throws IOException, InterruptedException {
    Process process = launch(program, arguments);
    if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
      throw failure(program, null);
    }
    running.remove(process);
  }

  private LoadFailedException failure(String what, @Nullable Exception cause) {
    return new LoadFailedException(
        what
            + " failed, see the log"
            + (IS_ROOT ? "; the user " + USER + " must be able to reach --dir" : ""),
        cause);
  }

  private Process launch(String program, String... arguments) throws IOException {
    // The signal ends the server if this process is killed.
    List<String> command = new ArrayList<>(List.of("setpriv", "--pdeathsig=QUIT"));
    if (IS_ROOT) {
      command.addAll(List.of("--reuid=" + USER, "--regid=" + USER, "--clear-groups"));
    }
    command.add(programs.resolve(program).toString());
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("PG"));
    builder.environment().put("PGPASSWORD", Files.readString(endpoint.passwordFile()));
    Process process =
        builder.redirectOutput(Redirect.DISCARD).redirectError(Redirect.INHERIT).start();
    running.add(process);
    return process;
  }

  @Override
  public void close() {
    running.forEach(Process::destroy);
    for (Process process : running) {
      process.onExit().completeOnTimeout(process, 10, TimeUnit.SECONDS).join().destroyForcibly();
    }
  }
}
