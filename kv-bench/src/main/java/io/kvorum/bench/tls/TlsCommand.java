// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tls;

import io.kvorum.api.SyncMode;
import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.InTurns;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadDriver;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.load.FeatureCommand;
import io.kvorum.bench.load.KvorumTarget;
import io.kvorum.raft.TlsOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code kv bench tls}: the same load on a cluster in plain text and on one with TLS, in turns. */
@Command(
    name = "tls",
    mixinStandardHelpOptions = true,
    description = {
      "Puts the same load on two clusters of three replicas in this JVM, in plain text and with"
          + " mutual TLS, in turns. Prints the medians and what TLS costs."
    })
public final class TlsCommand extends FeatureCommand {

  private static final int REPLICAS = 3;

  @Override
  protected void measure(Path folder) throws IOException, InterruptedException {
    Machine machine = Machine.here(FsyncProbe.medianMicros(folder));
    SelfSigned.write(folder, List.of("127.0.0.1"));
    TlsOptions tls = SelfSigned.read(folder);
    try (KvorumTarget plain =
            KvorumTarget.start(folder.resolve("plain"), REPLICAS, SyncMode.SYNC, b -> {});
        KvorumTarget encrypted =
            KvorumTarget.start(folder.resolve("tls"), REPLICAS, SyncMode.SYNC, b -> b.tls(tls))) {
      LoadDriver first = driver(plain);
      LoadDriver second = driver(encrypted);
      print(machine);
      print("");
      for (LoadCase load : options.cases()) {
        print(row(load, first, second));
      }
    }
  }

  private String row(LoadCase load, LoadDriver plain, LoadDriver encrypted)
      throws InterruptedException {
    if (options.warmup() > 0) {
      RoundResult unused = plain.round(load, options.warmup());
      unused = encrypted.round(load, options.warmup());
    }
    InTurns measured =
        InTurns.run(options.rounds(), withTls -> perSecond(withTls ? encrypted : plain, load));
    return load + ": " + measured.told("TLS");
  }

  private double perSecond(LoadDriver driver, LoadCase load) throws InterruptedException {
    RoundResult result = driver.round(load, options.seconds());
    if (result.firstError() != null) {
      throw new LoadFailedException(load + ": " + result.firstError(), null);
    }
    return result.perSecond();
  }
}
