// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

import io.kvorum.testkit.process.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A library for LD_PRELOAD, compiled from a resource of this package by the machine's C compiler.
 *
 * @param file null if this machine cannot make the library
 * @param reason why the library cannot be made, as a sentence for the user
 */
record PreloadedLibrary(@Nullable Path file, String reason) {

  /** Compiles {@code name.c}. The library is deleted when the JVM ends. */
  static PreloadedLibrary of(String name) {
    try {
      return compile(name);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Optional<String> unavailableReason() {
    return file == null ? Optional.of(reason) : Optional.empty();
  }

  /** The file, or an IllegalStateException with the reason. */
  Path require() {
    if (file == null) {
      throw new IllegalStateException(reason);
    }
    return file;
  }

  private static PreloadedLibrary compile(String name) throws IOException {
    String system = System.getProperty("os.name", "");
    if (!system.toLowerCase(Locale.ROOT).contains("linux")) {
      return new PreloadedLibrary(
          null, "calls to the disk are intercepted on Linux only, not " + system);
    }
    String compiler =
        Stream.of("cc", "gcc", "clang")
            .flatMap(each -> Programs.find(each).stream())
            .findFirst()
            .orElse(null);
    if (compiler == null) {
      return new PreloadedLibrary(
          null, "no C compiler (cc, gcc, clang) on the PATH; install gcc and libc6-dev");
    }
    Path folder = Files.createTempDirectory("kvorum-" + name);
    Path source = folder.resolve(name + ".c");
    Path library = folder.resolve(name + ".so");

    for (Path file : List.of(folder, source, library)) {
      file.toFile().deleteOnExit(); // in reverse order: the folder last
    }
    try (InputStream in = PreloadedLibrary.class.getResourceAsStream(name + ".c")) {
      if (in == null) {
        throw new IOException(name + ".c is missing from the jar");
      }
      Files.copy(in, source);
    }
    try {
      Programs.run(
          60,
          new ProcessBuilder(
              compiler,
              "-O2",
              "-shared",
              "-fPIC",
              "-o",
              library.toString(),
              source.toString(),
              "-ldl",
              "-lpthread"));
    } catch (IOException e) {
      return new PreloadedLibrary(
          null, e.getMessage() + "\nAre the headers of libc6-dev installed?");
    }
    return new PreloadedLibrary(library, "");
  }
}
