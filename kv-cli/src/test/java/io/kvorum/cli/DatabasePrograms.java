// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.testkit.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The programs of one database, from Debian's packages. A server lives in the given folder, and
 * listens on a socket in it. PostgreSQL also has a port of the loopback address, for JDBC.
 */
final class DatabasePrograms implements AutoCloseable {

  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Path dir;

  /** The client, with only the options that lead it to this server and away from any settings. */
  private final List<String> plainClient;

  private final List<String> client;
  private @Nullable Process server;
  private int port;

  private DatabasePrograms(Path dir, List<String> plainClient, String... options) {
    this.dir = dir;
    this.plainClient = plainClient;
    this.client = Stream.concat(plainClient.stream(), Stream.of(options)).toList();
  }

  static DatabasePrograms sqlite(Path dir) {
    return new DatabasePrograms(
        dir, List.of(program("sqlite3"), "-init", "/dev/null"), "-bail", "shop.db");
  }

  static DatabasePrograms mariadb(Path dir) throws IOException, InterruptedException {
    String socket = "--socket=" + dir.resolve("socket");
    DatabasePrograms programs =
        new DatabasePrograms(
            dir,
            List.of(program("mariadb"), "--no-defaults", socket),
            "--default-character-set=utf8mb4",
            "shop");
    Files.createDirectories(dir.resolve("data/shop"));
    return programs.serve(
        List.of(
            program("mariadbd"),
            "--no-defaults",
            socket,
            "--skip-networking",
            "--skip-grant-tables",
            "--user=" + System.getProperty("user.name"),
            "--datadir=" + dir.resolve("data"),
            "--tmpdir=" + dir,
            "--secure-file-priv=" + dir,
            "--innodb-log-file-size=8M",
            "--character-set-server=utf8mb4"));
  }

  static DatabasePrograms postgres(Path dir) throws IOException, InterruptedException {
    Path installed = Path.of("/usr/lib/postgresql");
    assumeTrue(Files.isDirectory(installed), "PostgreSQL is not installed");
    Path bin;
    try (Stream<Path> versions = Files.list(installed)) {
      bin = versions.max(Comparator.naturalOrder()).orElseThrow().resolve("bin");
    }
    assumeTrue(Files.exists(bin.resolve("initdb")), "PostgreSQL's server is not installed");
    if (IS_ROOT) {
      Files.setOwner(
          dir,
          dir.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("postgres"));
    }
    int port = FreePorts.choose(1).get(0);
    DatabasePrograms programs =
        new DatabasePrograms(
            dir,
            List.of(bin + "/psql", "-X", "-h", dir.toString(), "-p" + port, "-U", "postgres"),
            "-q",
            "-vON_ERROR_STOP=1",
            "-d",
            "dbname=postgres client_encoding=UTF8");
    programs.port = port;
    programs.succeed(
        unprivileged(
            bin + "/initdb",
            "-D",
            "data",
            "-U",
            "postgres",
            "-A",
            "trust",
            "-E",
            "UTF8",
            "--no-locale",
            "--no-sync"),
        "",
        "log");
    return programs.serve(
        unprivileged(
            bin + "/postgres",
            "-D",
            "data",
            "-k",
            dir.toString(),
            "-h",
            "127.0.0.1",
            "-p" + port,
            "-F"));
  }

  /** That of PostgreSQL. */
  String jdbcUrl() {
    return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=postgres";
  }

  /* PostgreSQL refuses to run as root. */
  private static List<String> unprivileged(String... command) {
    Stream<String> prefix =
        IS_ROOT
            ? Stream.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups")
            : Stream.of();
    return Stream.concat(prefix, Stream.of(command)).toList();
  }

  private static String program(String name) {
    List<Path> found =
        Stream.of((System.getenv("PATH") + ":/usr/sbin").split(File.pathSeparator, -1))
            .map(folder -> Path.of(folder, name))
            .filter(Files::isExecutable)
            .toList();
    assumeTrue(!found.isEmpty(), name + " is not installed");
    return found.get(0).toString();
  }

  private DatabasePrograms serve(List<String> command) throws IOException {
    Path log = dir.resolve("server.log");
    Process started =
        new ProcessBuilder(command)
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    server = started;
    try {
      await()
          .atMost(PATIENCE)
          .until(() -> !started.isAlive() || run(client, "select 1;", "log") == 0);
      assertThat(started.isAlive()).as(Files.readString(log)).isTrue();
      return this;
    } catch (RuntimeException | AssertionError e) {
      close();
      throw e;
    }
  }

  /** Runs statements in the client, and returns the file with its output. */
  Path query(String sql, String... options) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(client);
    command.addAll(List.of(options));
    succeed(command, sql, "output");
    return dir.resolve("output");
  }

  /** Runs a command of the manual in a shell, in which the client's name means this server. */
  void shell(String command) throws IOException, InterruptedException {
    String function =
        Path.of(plainClient.get(0)).getFileName()
            + "() { '"
            + String.join("' '", plainClient)
            + "' \"$@\"; }\n";
    succeed(List.of("sh", "-ec", function + command), "", "output");
  }

  private void succeed(List<String> command, String input, String output)
      throws IOException, InterruptedException {
    assertThat(run(command, input, output)).as(() -> command + ": " + errors()).isZero();
  }

  private String errors() {
    try {
      return new String(Files.readAllBytes(dir.resolve("errors")), UTF_8);
    } catch (IOException e) {
      return e.toString();
    }
  }

  private int run(List<String> command, String input, String output)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .directory(dir.toFile())
            .redirectInput(Files.writeString(dir.resolve("input"), input).toFile())
            .redirectOutput(dir.resolve(output).toFile())
            .redirectError(dir.resolve("errors").toFile())
            .start();
    try {
      assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS))
          .as("the end of %s", command)
          .isTrue();
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }

  @Override
  public void close() {
    Process running = server;
    if (running != null) {
      running.destroy();
      try {
        await().atMost(PATIENCE).until(() -> !running.isAlive());
      } finally {
        running.destroyForcibly();
      }
    }
  }
}
