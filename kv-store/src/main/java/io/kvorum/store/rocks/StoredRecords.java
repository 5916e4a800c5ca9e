// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.store.NativePath;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.BoundedOpen;
import io.kvorum.store.rocks.db.DatabaseOptions;
import io.kvorum.store.rocks.db.FailStop;
import io.kvorum.store.rocks.db.NativeHandle;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.TableFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The raw records of a store that is not open, for a checker. This class changes no byte of the
 * store and repairs nothing: it sees the state that an open would find, before any recovery. One
 * thread.
 *
 * @hidden
 */
public final class StoredRecords implements AutoCloseable {

  private static final byte[] FIRST = {0};
  private static final byte[] LAST = {(byte) 0xFF};

  private final @Nullable StoreDirectory directory;
  private final Path database;
  private final FailStop failStop;
  private final ShadowDatabase shadow;
  private final ReadOnly opened;
  private final RocksDB db;
  private final NativeHandle handle = NativeHandle.opened("read-only database");

  private StoredRecords(
      @Nullable StoreDirectory directory, Path database, ShadowDatabase shadow, ReadOnly opened) {
    this.directory = directory;
    this.database = database;
    this.failStop = new FailStop(database);
    this.shadow = shadow;
    this.opened = opened;
    this.db = opened.db();
  }

  /** A database with its options. */
  private record ReadOnly(RocksDB db, Options options) implements AutoCloseable {

    static ReadOnly open(Path dir) throws RocksDBException {
      Options options = DatabaseOptions.readOnly();
      try {
        return new ReadOnly(RocksDB.openReadOnly(options, NativePath.of(dir)), options);
      } catch (RocksDBException | RuntimeException e) {
        options.close();
        throw e;
      }
    }

    @Override
    public void close() {
      db.close();
      options.close();
    }
  }

  /**
   * Locks the store and opens its records.
   *
   * @throws io.kvorum.api.StoreLockedException if the store is open
   * @throws InvalidArgumentException if there is no store
   * @throws StoreCorruptException if its files cannot be opened
   */
  public static StoredRecords open(Path dir) {
    if (!Files.isDirectory(dir)) {
      throw new InvalidArgumentException(
          dir + " is not a directory; specify the directory of a store");
    }
    StoreDirectory directory = StoreDirectory.lockExisting(dir);
    try {
      Path generation =
          directory
              .current()
              .orElseThrow(() ->
                  new InvalidArgumentException(dir + " is not a store: it has no CURRENT file"));
      return open(directory, generation);
    } catch (RuntimeException | Error e) {
      directory.close();
      throw e;
    }
  }

  /**
   * Opens the records of a bare database, such as a checkpoint; the caller must ensure that no
   * other code uses the database.
   *
   * @throws StoreCorruptException if its files cannot be opened
   */
  public static StoredRecords openDatabase(Path dir) {
    return open(null, dir);
  }

  private static StoredRecords open(@Nullable StoreDirectory directory, Path database) {
    ShadowDatabase shadow = ShadowDatabase.of(database);
    try {
      ReadOnly opened = BoundedOpen.open(database, () -> ReadOnly.open(shadow.path()));
      return new StoredRecords(directory, database, shadow, opened);
    } catch (RocksDBException e) {
      shadow.close();
      throw FailStop.translate(database, "opening the store read-only", named(shadow, e));
    } catch (RuntimeException e) {
      shadow.close();
      throw e;
    }
  }

  private static RocksDBException named(ShadowDatabase shadow, RocksDBException e) {
    RocksDBException named =
        new RocksDBException(shadow.named(String.valueOf(e.getMessage())), e.getStatus());
    named.initCause(e);
    return named;
  }

  /** Takes one record; the arrays belong to the visitor. */
  public interface Visitor {
    void visit(byte[] key, byte[] value);
  }

  /**
   * Reads every table file and finds any changed bit in it.
   *
   * @throws StoreCorruptException at the first damaged file, naming it
   * @throws CancelledException when {@code cancel} says so, between two files
   */
  public void verifyTables(Cancellation cancel) {
    for (LiveFileMetaData table : db.getLiveFilesMetaData()) {
      if (cancel.isCancelled()) {
        throw new CancelledException("the verification of " + database + " was cancelled");
      }
      Optional<String> damage = TableFile.of(database, table).damage();
      if (damage.isPresent()) {
        throw new StoreCorruptException(damage.get(), null);
      }
    }
  }

  /** Visits all records in the order of their keys. */
  public void forEach(Visitor visitor) {
    forEach(FIRST, LAST, visitor);
  }

  /** Visits the state records of a range, by their keys as the state machine knows them. */
  public void forEachState(KeyRange range, Visitor visitor) {
    forEach(
        StoreKeys.stateFrom(range.start()),
        StoreKeys.stateTo(range.end()),
        (key, value) -> visitor.visit(StoreKeys.recordKeyOfState(key), value));
  }

  private void forEach(byte[] from, byte[] to, Visitor visitor) {
    try (RecordIterator records = new RecordIterator(db, failStop, from, to)) {
      for (boolean more = records.first(); more; more = records.next()) {
        visitor.visit(records.key(), records.value());
      }
    }
  }

  /** One record; null when it is absent. */
  public byte @Nullable [] get(byte[] key) {
    try {
      return db.get(key);
    } catch (RocksDBException e) {
      throw failStop.fail("reading", named(shadow, e));
    }
  }

  @Override
  public void close() {
    opened.close();
    handle.closed();
    shadow.close();
    if (directory != null) {
      directory.close();
    }
  }
}
