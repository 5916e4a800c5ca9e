// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.large;

import io.kvorum.api.KvException;
import io.kvorum.cli.data.AddressOption;
import io.kvorum.cli.data.GroupOption;
import io.kvorum.cli.data.TimeoutOption;
import io.kvorum.cli.data.TlsFiles;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.AdminClient;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code kv move-large}. */
@Command(
    name = "move-large",
    mixinStandardHelpOptions = true,
    description = {
      "Migrates large values that release 0.1 wrote from the store to separate files.",
      "The values do not change, and can be read and written during the migration."
    },
    footer = {
      "",
      "The migration continues if you stop this command. Run it again to see the progress."
    })
public final class MoveLargeCommand implements Callable<Integer> {

  private static final long PAUSE_MILLIS = 500;
  private static final double MIB = 1024 * 1024;

  @Mixin private AddressOption at = new AddressOption();

  @Mixin private GroupOption group = new GroupOption();

  @Mixin private TlsFiles tls = new TlsFiles();

  @Mixin private TimeoutOption timeout = new TimeoutOption();

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    try (AdminClient member =
        tls.connector().admin(at.addresses(), timeout.value(), group.name())) {
      AdminClient.Moved moved = member.moveLargeValues();
      while (!moved.ended()) {
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        moved = member.moveLargeValues();
      }
      Terminal.of(spec)
          .print(
              String.format(
                  Locale.ROOT,
                  "moved %,d of the large values, %,.1f MiB",
                  moved.values(),
                  moved.bytes() / MIB));
      return 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KvException(
          "the command was interrupted; the replica continues to move the large values in the"
              + " background",
          e);
    }
  }
}
