// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.raft.TlsOptions;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/** The TLS files of all hosts, made with {@code openssl} as the guide shows. One thread. */
final class Certificates {

  private static final String NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  private static final String TRUSTED = "ca.pem";

  private final Path folder;
  private final List<String> hosts;
  private int authority; // the number of the newest authority

  Certificates(Path folder, Collection<String> hosts) {
    this.folder = folder;
    this.hosts = List.copyOf(hosts);
  }

  static boolean canBeMade() {
    return Programs.find("openssl").isPresent();
  }

  /** The settings of a host whose files lie in this folder. */
  static TlsOptions options(Path folder, String host) {
    return TlsOptions.pem(
            folder.resolve(host + ".pem"), folder.resolve(host + ".key"), folder.resolve(TRUSTED))
        .allowJoin(Hosts.names(Chaos.MAX_HOSTS).toArray(String[]::new));
  }

  /** Makes an authority, which all hosts trust in addition to the former authority. */
  void addAuthority() throws IOException {
    Files.createDirectories(folder);
    authority++;
    openssl(
        "req -x509 %s -days 3650 -subj /CN=ca%2$d -keyout ca%2$d.key -out ca%2$d.pem",
        NEW_KEY, authority);
    Files.write(
        folder.resolve(TRUSTED),
        newestAuthority(),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  /**
   * Replaces the key and the certificate of each host; the newest authority signs the new
   * certificate.
   */
  void certify() throws IOException {
    for (String host : hosts) {
      Files.writeString(folder.resolve("names"), "subjectAltName=DNS:" + host + "\n");
      openssl("req -new %s -subj /CN=%2$s -keyout %2$s.key -out request", NEW_KEY, host);
      openssl(
          "x509 -req -in request -CA ca%1$d.pem -CAkey ca%1$d.key -CAcreateserial -days 365"
              + " -extfile names -out %2$s.pem",
          authority, host);
    }
  }

  void removeOldAuthority() throws IOException {
    Files.write(folder.resolve(TRUSTED), newestAuthority());
  }

  private byte[] newestAuthority() throws IOException {
    return Files.readAllBytes(folder.resolve("ca" + authority + ".pem"));
  }

  private void openssl(String words, Object... values) throws IOException {
    String command = String.format(Locale.ROOT, "openssl " + words, values);
    Programs.run(60, new ProcessBuilder(command.split(" ", -1)).directory(folder.toFile()));
  }
}
