// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.delay;

import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.process.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * {@code delay.c}, compiled by the machine's C compiler when it is first needed. Not thread-safe.
 */
public final class DelayProgram implements AutoCloseable {

  private static final String SOURCE = "delay.c";

  private @Nullable Path folder;
  private @Nullable Path program;

  /** Why this machine cannot make such delays, found by making them; empty if it can. */
  public Optional<String> unavailable(Delays delays) throws InterruptedException {
    if (delays.equals(Delays.NONE)) {
      return Optional.empty();
    }
    try (DelayedHosts hosts = DelayedHosts.create(this, delays, 2)) {
      List<String> command = new ArrayList<>(hosts.commandPrefix(0));
      command.add("true");
      Programs.run(120, new ProcessBuilder(command));
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          "delays need Linux 5.19 and a C compiler (cc), a delayed network also root and"
              + " /dev/net/tun: "
              + e.getMessage());
    }
  }

  String path() throws IOException {
    if (program == null) {
      Path source = folder().resolve(SOURCE);
      try (InputStream in = DelayProgram.class.getResourceAsStream(SOURCE)) {
        if (in == null) {
          throw new IOException(SOURCE + " is missing from the jar");
        }
        Files.write(source, in.readAllBytes());
      }
      Path compiled = folder().resolve("delay");
      Programs.run(
          120, new ProcessBuilder("cc", "-O2", "-o", compiled.toString(), source.toString()));
      program = compiled;
    }
    return program.toString();
  }

  /** An empty file that lasts until {@link #close}. */
  Path newFile() throws IOException {
    return Files.createTempFile(folder(), "", "");
  }

  private Path folder() throws IOException {
    if (folder == null) {
      folder = Files.createTempDirectory("kvorum-delay");
    }
    return folder;
  }

  /** Deletes the program and its files. */
  @Override
  public void close() throws IOException {
    if (folder != null) {
      DurableFiles.deleteTree(folder);
    }
  }
}
