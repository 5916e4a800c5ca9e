// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer.postgres;

import io.kvorum.bench.driver.LoadFailedException;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A primary and its synchronous standby on loopback, from Debian's package. */
final class Servers implements AutoCloseable {

  static final String HOST = "127.0.0.1";

  private static final Path INSTALLED = Path.of("/usr/lib/postgresql");

  /** The server refuses to run as root, so root runs it as the package's user. */
  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

  private static final String USER = "postgres";
  private static final int PATIENCE_SECONDS = 60;

  private final Path folder;
  private final Path programs;
  private final String password = UUID.randomUUID().toString();
  private final List<Process> running = new ArrayList<>();
  private String version = "";

  private Servers(Path folder) throws IOException {
    this.folder = folder;
    try (Stream<Path> versions =
        Files.isDirectory(INSTALLED) ? Files.list(INSTALLED) : Stream.of()) {
      programs =
          versions
              .map(each -> each.resolve("bin"))
              .filter(bin -> Files.exists(bin.resolve("initdb")))
              .max(Comparator.naturalOrder())
              .orElseThrow(
                  () -> new LoadFailedException("there is no server in " + INSTALLED, null));
    }
  }

  static Servers start(Path folder, List<Integer> ports) throws IOException, InterruptedException {
    Servers servers = new Servers(folder);
    try {
      servers.createFolder();
      servers.run(
          "initdb",
          "-D",
          "primary",
          "-U",
          USER,
          "-A",
          "scram-sha-256",
          "--pwfile=password",
          "--no-locale",
          "--no-sync");
      servers.serve("primary", ports.get(0));
      servers.run(
          "pg_basebackup",
          "-D",
          "standby",
          "-R",
          "-c",
          "fast",
          "-U",
          USER,
          "-h",
          HOST,
          "-p",
          "" + ports.get(0));
      servers.serve("standby", ports.get(1));
      return servers;
    } catch (IOException | InterruptedException | RuntimeException e) {
      servers.close();
      throw e;
    }
  }

  static Connection connect(Path folder, int port) throws IOException, SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://" + HOST + ":" + port + "/postgres?socketTimeout=300",
        USER,
        Files.readString(folder.resolve("password")));
  }

  String version() {
    return version;
  }

  private void createFolder() throws IOException {
    Files.createDirectory(
        folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Path file = Files.writeString(folder.resolve("password"), password);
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

  private void serve(String name, int port) throws IOException, InterruptedException {
    Process server =
        launch(
            "postgres",
            "-D",
            name,
            "-h",
            HOST,
            "-p",
            "" + port,
            "-k",
            "",
            "-c",
            "synchronous_standby_names=*");
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    while (true) {
      try (Connection connection = connect(folder, port)) {
        version = "PostgreSQL " + connection.getMetaData().getDatabaseProductVersion();
        return;
      } catch (SQLException e) {
        if (!server.isAlive() || System.nanoTime() - end > 0) {
          throw failure("the " + name);
        }
        Thread.sleep(100);
      }
    }
  }

  private void run(String program, String... arguments) throws IOException, InterruptedException {
    Process process = launch(program, arguments);
    if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
      throw failure(program);
    }
  }

  private LoadFailedException failure(String what) {
    return new LoadFailedException(
        what
            + " failed, see the log"
            + (IS_ROOT ? "; the user " + USER + " must be able to reach --dir" : ""),
        null);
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
    builder.environment().put("PGPASSWORD", password);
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
