// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.soak;

import io.kvorum.cli.folder.RunFolder;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * What this process takes, in MiB and in counts. Without Linux's {@code /proc}, resident memory and
 * open files are 0.
 *
 * @param heap after a full collection
 * @param disk links to one file count once
 */
record Footprint(double heap, double resident, int threads, int openFiles, int files, double disk) {

  private static final double MIB = 1 << 20;

  static Footprint of(Path dir) throws IOException {
    ManagementFactory.getMemoryMXBean().gc();
    return new Footprint(
        ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / MIB,
        residentBytes() / MIB,
        ManagementFactory.getThreadMXBean().getThreadCount(),
        list(new File("/proc/self/fd")).size(),
        files(dir.toFile()),
        new RunFolder(dir, false).bytes() / MIB);
  }

  private static long residentBytes() throws IOException {
    Path status = Path.of("/proc/self/status");
    if (!Files.exists(status)) {
      return 0;
    }
    return Files.readAllLines(status).stream()
        .filter(line -> line.startsWith("VmRSS:"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
        .sum();
  }

  /* A walk of the JDK would fail at a folder that is deleted meanwhile. */
  private static int files(File dir) {
    return list(dir).stream().mapToInt(file -> file.isDirectory() ? files(file) : 1).sum();
  }

  private static List<File> list(File dir) {
    File[] inside = dir.listFiles();
    return inside == null ? List.of() : List.of(inside);
  }

  Map<String, Double> figures() {
    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put("heap, MiB", heap);
    figures.put("resident memory, MiB", resident);
    figures.put("threads", (double) threads);
    figures.put("open files", (double) openFiles);
    figures.put("files", (double) files);
    figures.put("disk, MiB", disk);
    return figures;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "heap %.0f MiB, resident %.0f MiB, %d threads, disk %.0f MiB",
        heap,
        resident,
        threads,
        disk);
  }
}
