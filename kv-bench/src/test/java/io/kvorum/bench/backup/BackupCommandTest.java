// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("slow")
class BackupCommandTest {

  @Test
  void aGroupIsMeasuredWhileItIsBackedUp(@TempDir Path folder) {
    StringWriter out = new StringWriter();
    int exit =
        new CommandLine(new BackupCommand())
            .setOut(new PrintWriter(out, true))
            .execute(
                "--dir=" + folder,
                "--keys=1000",
                "--workloads=put",
                "--in-flight=8",
                "--rounds=2",
                "--seconds=0.2",
                "--warmup=0");
    assertThat(exit).isZero();
    assertThat(out.toString())
        .containsPattern(
            "put, 8 in flight: [1-9][\\d,]* a second without backups, [1-9].*[1-9]\\d* backups");
  }
}
