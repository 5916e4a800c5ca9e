// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.folder;

import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;

/**
 * Leaves no process and no temporary folder behind, however a command ends: the command closes this
 * object at its end, and the JVM runs it as a shutdown hook if the command is interrupted.
 */
public final class Cleanup implements AutoCloseable {

  private static final int ATTEMPTS = 50;
  private static final long PAUSE_MILLIS = 20;

  private final RunFolder folder;
  private final boolean endsProcesses;
  private final Thread hook = new Thread(this::run, "cleanup");

  private volatile boolean keepsFolder;

  private Cleanup(RunFolder folder, boolean endsProcesses) {
    this.endsProcesses = endsProcesses;
    this.folder = folder;
  }

  /** Close the result after all processes were closed cleanly. */
  public static Cleanup of(RunFolder folder) {
    return hooked(new Cleanup(folder, true));
  }

  /** For a command that starts no process. */
  public static Cleanup ofFolder(RunFolder folder) {
    return hooked(new Cleanup(folder, false));
  }

  private static Cleanup hooked(Cleanup cleanup) {
    Runtime.getRuntime().addShutdownHook(cleanup.hook); // Ctrl-C
    return cleanup;
  }

  /** Keeps the folder, so that the user can inspect it. */
  public void keepFolder() {
    keepsFolder = true;
  }

  private synchronized void run() {
    for (int attempt = 1; ; attempt++) {
      if (endsProcesses) {
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
      }
      if (keepsFolder) {
        return;
      }
      try {
        folder.deleteIfTemporary();
        return;
      } catch (UncheckedIOException e) {
        // After Ctrl-C replicas may still write, and more may start: a folder can fill up again.
        if (attempt == ATTEMPTS) {
          System.err.println("kv: " + folder.path() + " could not be deleted: " + e.getMessage());
          return;
        }
        pause();
      }
    }
  }

  private static void pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the next attempts follow at once
    }
  }

  @Override
  public void close() {
    run();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down, and runs the hook once more: nothing is left to do.
    }
  }
}
