// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.ShortLivedRecords;
import io.kvorum.fsm.wire.TransactionId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The keys of the state records, see the package's grammar. */
final class RecordKeys {

  static final byte WRITE_LOCK = ShortLivedRecords.WRITE_LOCK;
  static final byte READ_LOCK = ShortLivedRecords.READ_LOCK;
  static final byte RANGE_LOCK = ShortLivedRecords.RANGE_LOCK;
  static final byte ERASURES = 'E';
  static final byte OWNERS = 'O';
  static final byte CHECKSUM = 'S';
  static final byte DUE = 'T';
  static final byte RESERVATIONS = 'W';
  static final byte ATTACHMENT = 'a';
  static final byte TOTALS = 'c';
  static final byte LEVEL = 'f';
  static final byte HOLDINGS = 'h';
  static final byte LINEAGE = 'i';
  static final byte LEASE_ENTRY = 'k';
  static final byte LEASE = 'l';
  static final byte MORE_VERSIONS = 'm';
  static final byte UNSETTLED_LOCK = 'n';
  static final byte OUTCOMES = 'o';
  static final byte LEASE_HOLDERS = 'q';
  static final byte ROUTES = 'r';
  static final byte PLACEMENT = 'z';
  static final byte SESSION = 's';
  static final byte SWEEP = 'g';
  static final byte UPLOAD = 'u';
  static final byte LARGE_VERSION = 'v';
  static final byte COMMITS = 'w';
  static final byte TRANSACTION = 'x';
  static final byte UNSETTLED = ShortLivedRecords.UNSETTLED;

  private static final int ID_BYTES = 2 * Long.BYTES;

  private RecordKeys() {}

  static byte[] totals() {
    return new byte[] {TOTALS};
  }

  static byte[] level() {
    return new byte[] {LEVEL};
  }

  static byte[] checksum() {
    return new byte[] {CHECKSUM};
  }

  static byte[] lineage() {
    return new byte[] {LINEAGE};
  }

  // ---- locks ---------------------------------------------------------------------------------

  static byte[] lock(byte space, byte[] userKey) {
    return ByteBuffer.allocate(1 + userKey.length).put(space).put(userKey).array();
  }

  static byte[] userKeyOfLock(byte[] lockKey) {
    return Arrays.copyOfRange(lockKey, 1, lockKey.length);
  }

  /** The locks of one space on the keys of a range. */
  static KeyRange locks(byte space, KeyRange range) {
    byte[] end = range.end();
    return KeyRange.of(
        range.start() == null ? new byte[] {space} : lock(space, range.start()),
        end == null ? new byte[] {(byte) (space + 1)} : lock(space, end));
  }

  static byte[] rangeLock(TransactionId id, int ordinal) {
    return ByteBuffer.allocate(1 + ID_BYTES + Integer.BYTES)
        .put(RANGE_LOCK)
        .putLong(id.high())
        .putLong(id.low())
        .putInt(ordinal)
        .array();
  }

  static TransactionId holderOfRangeLock(byte[] key) {
    ByteBuffer bytes = ByteBuffer.wrap(key, 1, ID_BYTES);
    return new TransactionId(bytes.getLong(), bytes.getLong());
  }

  // ---- transactions, sessions ----------------------------------------------------------------

  static byte[] transaction(TransactionId id) {
    return ByteBuffer.allocate(1 + ID_BYTES)
        .put(TRANSACTION)
        .putLong(id.high())
        .putLong(id.low())
        .array();
  }

  /** Stands as long as participants of the transaction may not have heard how it ended. */
  static byte[] unsettled(TransactionId id) {
    byte[] key = transaction(id);
    key[0] = UNSETTLED;
    return key;
  }

  static byte[] routes() {
    return new byte[] {ROUTES};
  }

  static byte[] placement() {
    return new byte[] {PLACEMENT};
  }

  static byte[] reservations() {
    return new byte[] {RESERVATIONS};
  }

  static byte[] holdings() {
    return new byte[] {HOLDINGS};
  }

  /** The totals and the holdings, with a few short records between them. */
  static KeyRange totalsToHoldings() {
    return KeyRange.of(totals(), new byte[] {HOLDINGS + 1});
  }

  static byte[] session(long session) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(SESSION).putLong(session).array();
  }

  /** The key of a session's outcomes for a run of sequences, see {@link OutcomeTable}. */
  static byte[] outcomes(long session, long run) {
    return ByteBuffer.allocate(1 + ID_BYTES).put(OUTCOMES).putLong(session).putLong(run).array();
  }

  // ---- leases --------------------------------------------------------------------------------

  static byte[] lease(UUID lease) {
    return put(ByteBuffer.allocate(1 + ID_BYTES).put(LEASE), lease).array();
  }

  static UUID leaseOf(byte[] leaseKey) {
    return uuid(ByteBuffer.wrap(leaseKey, 1, ID_BYTES));
  }

  static byte[] leaseEntry(UUID lease, UUID entry) {
    return put(put(ByteBuffer.allocate(1 + 2 * ID_BYTES).put(LEASE_ENTRY), lease), entry).array();
  }

  static KeyRange leaseEntries(UUID lease) {
    return KeyRange.prefix(put(ByteBuffer.allocate(1 + ID_BYTES).put(LEASE_ENTRY), lease).array());
  }

  static ByteBuffer put(ByteBuffer bytes, UUID id) {
    return bytes.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  static UUID uuid(ByteBuffer bytes) {
    return new UUID(bytes.getLong(), bytes.getLong());
  }

  // ---- commits -------------------------------------------------------------------------------

  /** The key of the commit record that ends with this timestamp. */
  static byte[] commits(long highestTs) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(COMMITS).putLong(highestTs).array();
  }

  /** The first key after the record of these commits and all before it. */
  static byte[] commitsAfter(long highestTs) {
    return highestTs == Long.MAX_VALUE ? commitsEnd() : commits(highestTs + 1);
  }

  /** The first key after all such records. */
  static byte[] commitsEnd() {
    return new byte[] {COMMITS + 1};
  }

  static long commitsTs(byte[] commitsKey) {
    return ByteBuffer.wrap(commitsKey).getLong(1);
  }

  // ---- uploads and large values ----------------------------------------------------------------

  static byte[] largeVersion(byte[] userKey, long commitTs) {
    return ByteBuffer.allocate(1 + userKey.length + Long.BYTES)
        .put(LARGE_VERSION)
        .put(userKey)
        .putLong(commitTs)
        .array();
  }

  static byte[] userKeyOfLargeVersion(byte[] largeVersionKey) {
    return Arrays.copyOfRange(largeVersionKey, 1, largeVersionKey.length - Long.BYTES);
  }

  static long commitTsOfLargeVersion(byte[] largeVersionKey) {
    return ByteBuffer.wrap(largeVersionKey).getLong(largeVersionKey.length - Long.BYTES);
  }

  /** How many versions refer to an upload, besides one. */
  static byte[] moreVersions(long upload) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(MORE_VERSIONS).putLong(upload).array();
  }

  static byte[] sweep() {
    return new byte[] {SWEEP};
  }

  // ---- due -----------------------------------------------------------------------------------

  /** The key of a due record, to be checked once time has reached {@code dueTs}. */
  static byte[] due(long dueTs, byte[] record) {
    return ByteBuffer.allocate(1 + Long.BYTES + record.length)
        .put(DUE)
        .putLong(dueTs)
        .put(record)
        .array();
  }

  /** The first key of the records that are due at this time or later. */
  static byte[] dueFrom(long dueTs) {
    return due(dueTs, new byte[0]);
  }

  /** The first key after the records that are due at this time. */
  static byte[] dueAfter(long ts) {
    return ts == Long.MAX_VALUE ? new byte[] {DUE + 1} : dueFrom(ts + 1);
  }

  static long dueTs(byte[] dueKey) {
    return ByteBuffer.wrap(dueKey).getLong(1);
  }

  static byte[] recordOfDue(byte[] dueKey) {
    return Arrays.copyOfRange(dueKey, 1 + Long.BYTES, dueKey.length);
  }

  static TransactionId transactionOf(byte[] transactionKey) {
    return holderOfRangeLock(transactionKey);
  }

  static long sessionOf(byte[] sessionKey) {
    return ByteBuffer.wrap(sessionKey).getLong(1);
  }

  static long uploadOf(byte[] uploadKey) {
    return ByteBuffer.wrap(uploadKey).getLong(1);
  }

  /** All records of one space. */
  static KeyRange all(byte space) {
    return KeyRange.of(new byte[] {space}, new byte[] {(byte) (space + 1)});
  }

  // ---- small values --------------------------------------------------------------------------

  static byte[] encode(TransactionId id) {
    return ByteBuffer.allocate(ID_BYTES).putLong(id.high()).putLong(id.low()).array();
  }

  /** The {@code n}th of the transactions in the value of a lock. */
  static TransactionId holder(byte[] value, int n) {
    ByteBuffer bytes = ByteBuffer.wrap(value, n * ID_BYTES, ID_BYTES);
    return new TransactionId(bytes.getLong(), bytes.getLong());
  }

  static int holders(byte[] value) {
    return value.length / ID_BYTES;
  }

  static byte[] encode(KeyRange range) {
    byte[] start = range.start();
    byte[] end = range.end();
    ByteBuffer bytes = ByteBuffer.allocate(2 * Integer.BYTES + length(start) + length(end));
    put(bytes, start);
    put(bytes, end);
    return bytes.array();
  }

  static KeyRange range(byte[] value) {
    return range(ByteBuffer.wrap(value));
  }

  static KeyRange range(ByteBuffer bytes) {
    byte[] start = get(bytes);
    return new KeyRange(start, get(bytes));
  }

  private static int length(byte @Nullable [] bound) {
    return bound == null ? 0 : bound.length;
  }

  private static void put(ByteBuffer bytes, byte @Nullable [] bound) {
    bytes.putInt(bound == null ? -1 : bound.length);
    if (bound != null) {
      bytes.put(bound);
    }
  }

  private static byte @Nullable [] get(ByteBuffer bytes) {
    int length = bytes.getInt();
    if (length < 0) {
      return null;
    }
    byte[] bound = new byte[length];
    bytes.get(bound);
    return bound;
  }
}
