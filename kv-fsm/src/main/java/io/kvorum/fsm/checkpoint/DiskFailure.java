// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.DiskError;
import io.kvorum.api.StoreFailedException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** What an error of the disk means to the owner of the replica. */
public final class DiskFailure {

  private DiskFailure() {}

  /**
   * Whether a file that is there could not be opened, as with too many open files. That says
   * nothing of its content. A read that fails is a plain IOException.
   */
  public static boolean isOfOpening(IOException e) {
    return e instanceof FileSystemException && !(e instanceof NoSuchFileException);
  }

  /** {@code what} says what failed. */
  public static StoreFailedException of(String what, Throwable cause) {
    Throwable root = cause;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String happened = what + ": " + DiskError.reason(root);
    if (DiskError.isFull(root)) {
      return new StoreFailedException(
          happened + "; free disk space, then start the replica again", cause);
    }
    return new StoreFailedException(
        happened + "; repair the disk, then start the replica again, or give it a new directory",
        cause);
  }
}
