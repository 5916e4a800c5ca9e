// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tls;

import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.raft.TlsOptions;
import io.kvorum.testkit.process.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/** A certificate that trusts only itself, made by keytool. */
public final class SelfSigned {

  private static final String PASSWORD = "changeit"; // of a file that lives as long as the run

  private static final String FILE = "keys.p12";

  private SelfSigned() {}

  /** Leaves one certificate for all these IP addresses in the folder. */
  public static void write(Path folder, List<String> addresses) throws IOException {
    Path file = folder.resolve(FILE);
    Programs.run(
        60,
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
            "-genkeypair",
            "-alias",
            "replica",
            "-dname",
            "CN=kv bench",
            "-ext",
            "san=ip:" + String.join(",ip:", addresses),
            "-keyalg",
            "EC",
            "-groupname",
            "secp256r1",
            "-storetype",
            "PKCS12",
            "-keystore",
            file.toString(),
            "-storepass",
            PASSWORD));
  }

  /** The options with the certificate that {@link #write} has left in the folder. */
  public static TlsOptions read(Path folder) throws IOException {
    try (InputStream in = Files.newInputStream(folder.resolve(FILE))) {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(in, PASSWORD.toCharArray());
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, PASSWORD.toCharArray());
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      return TlsOptions.managers(keys.getKeyManagers(), trust.getTrustManagers()).allowJoin("*");
    } catch (GeneralSecurityException e) {
      throw new BenchmarkFailedException("the certificate cannot be used: " + e, e);
    }
  }
}
