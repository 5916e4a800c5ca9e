// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.DiskError;
import io.kvorum.api.StoreFailedException;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.Platform;
import io.kvorum.store.RequiredLibrary;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/*
 * Implementation notes. The library lies in RocksDB's jar, and a system loads libraries from files
 * only. RocksJava by itself leaves 17 MB behind in each process that is killed, and when the file
 * cannot be loaded every later call waits for a load that never happens. So the copy is made here,
 * in a directory of its own that only this user can write, and deleted as soon as it is loaded: the
 * system keeps the content of a deleted file as long as it is in use. One copy for all processes
 * would save its writing, but a second class loader may not load the same file, and a file that is
 * found where others write must be compared whole before it can be trusted. Windows deletes no
 * loaded library, so there a later process deletes the copy.
 */

/** The native library of RocksDB, which must be loaded before anything else of RocksDB is used. */
public final class RocksLibrary {

  /**
   * The system property that names the folder in which the library is copied for a moment. Without
   * it the environment variable {@value #FOLDER_ENV} counts, then {@code java.io.tmpdir}.
   */
  static final String FOLDER_PROPERTY = "kvorum.native.dir";

  /** RocksDB's own name for the same setting. */
  static final String FOLDER_ENV = "ROCKSDB_SHAREDLIB_DIR";

  private static final String COPY_PREFIX = "kvorum-rocksdb-";

  /** A younger copy may belong to a process that is about to load it. */
  private static final long MAX_LOAD_MILLIS = 10 * 60 * 1000;

  /** Recovery after a crash relies on this version's behaviour, see kv-store/README.md. */
  private static final RequiredLibrary REQUIRED =
      new RequiredLibrary("org.rocksdb", "rocksdbjni", "11.14.0");

  private RocksLibrary() {}

  /**
   * Loads the library if that has not happened yet. A library in a folder of {@code
   * java.library.path} comes first, and then nothing is written.
   *
   * @throws StoreFailedException if the library has another version than required, or cannot be
   *     loaded; the call may be tried again
   */
  public static synchronized void load() {
    if (loadedVersion() == null) {
      loadNative();
    }
    String version = loadedVersion();
    if (!REQUIRED.version().equals(version)) {
      String source =
          isOnLibraryPath()
              ? "java.library.path"
              : String.valueOf(RocksDB.class.getResource("RocksDB.class"));
      throw RequiredLibrary.mismatch(Map.of(REQUIRED, version + " (from " + source + ")"));
    }
  }

  /* The jar does not name its version; only the loaded library does. */
  private static @Nullable String loadedVersion() {
    try {
      Object version = RocksDB.rocksdbVersion();
      return version == null ? null : version.toString();
    } catch (NoSuchMethodError e) {
      return "a much older version";
    }
  }

  private static void loadNative() {
    String folder = folder(System.getProperty(FOLDER_PROPERTY), System.getenv(FOLDER_ENV));
    try {
      if (isOnLibraryPath()) {
        NativeLibraryLoader.getInstance().loadLibrary(folder);
      } else {
        loadCopy(Path.of(folder));
      }
      RocksDB.loadLibrary(); // finds it loaded, and notes its version
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      throw new StoreFailedException(
          "the native library of RocksDB could not be loaded from the folder "
              + folder
              + ": "
              + DiskError.reason(e)
              + "; "
              + Platform.CURRENT.libraryAdvice()
              + ", choose another folder with -D"
              + FOLDER_PROPERTY
              + "=FOLDER",
          e);
    }
  }

  private static void loadCopy(Path folder) throws IOException {
    Path own = Files.createTempDirectory(folder, COPY_PREFIX);
    try {
      NativeLibraryLoader.getInstance().loadLibrary(own.toString());
    } finally {
      if (Platform.CURRENT.deletesOpenFiles()) {
        DurableFiles.deleteTree(own);
      } else {
        deleteEarlierCopies(folder);
      }
    }
  }

  /**
   * Deletes the copies of processes that have ended. The system keeps the copies that are loaded.
   */
  private static void deleteEarlierCopies(Path folder) {
    long before = System.currentTimeMillis() - MAX_LOAD_MILLIS;
    File[] copies = folder.toFile().listFiles((parent, name) -> name.startsWith(COPY_PREFIX));
    for (File copy : copies == null ? new File[0] : copies) {
      try {
        if (copy.lastModified() < before) {
          DurableFiles.deleteTree(copy.toPath());
        }
      } catch (IOException | UncheckedIOException e) {
        // The copy is in use, or belongs to another user. A later start tries again.
      }
    }
  }

  static String folder(@Nullable String property, @Nullable String environment) {
    if (property != null && !property.isBlank()) {
      return property;
    }
    return environment != null && !environment.isBlank()
        ? environment
        : System.getProperty("java.io.tmpdir");
  }

  private static boolean isOnLibraryPath() {
    String path = System.getProperty("java.library.path", "");
    // On Windows, the JVM looks for the name without the "lib" that it has in the jar.
    String loadable = System.mapLibraryName(Environment.getJniLibraryName("rocksdb"));
    for (String folder : path.split(File.pathSeparator, -1)) {
      if (new File(folder, Environment.getJniLibraryFileName("rocksdb")).exists()
          || new File(folder, loadable).exists()
          || new File(folder, Environment.getSharedLibraryFileName("rocksdb")).exists()) {
        return true;
      }
    }
    return false;
  }
}
