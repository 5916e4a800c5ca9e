// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.internal.lock.LeaseBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One request of a command. The arrays are not copied here: the code that builds a request must not
 * change them before it is encoded. The effect and the outcomes of each request are specified in
 * the package {@code io.kvorum.fsm.interpret}.
 */
public sealed interface Request {

  /** From this level on a value may have a time to live, which its commit begins. */
  int TIME_TO_LIVE_LEVEL = 2;

  /** From this level on there are transactions over several groups, and routes. */
  int GROUPS_LEVEL = 2;

  /** From this level on the bytes of large values may be kept beside the log. */
  int PARTS_LEVEL = 2;

  /** From this level on the history of a group has an id. */
  int HISTORY_LEVEL = 3;

  /** From this level on a {@link Clock} may follow another group, or set a ceiling. */
  int FOLLOW_LEVEL = 3;

  /** From this level on the state machine keeps leases, and grants locks. */
  int LEASE_LEVEL = 3;

  /** From this level on the log applies updates. */
  int UPDATES_LEVEL = 3;

  /** From this level on a transaction may assume the writes of others. */
  int ASSUMED_LEVEL = 3;

  /** From this level on, a {@link Prepare} may start at {@link TransactionRequest#BLIND}. */
  int BLIND_LEVEL = 3;

  /**
   * From this level on a transaction may have a {@link Priority}, and waiting writes reserve keys.
   */
  int PRIORITY_LEVEL = 3;

  /** From this level on a transaction may name more ranges that it has read. */
  int MANY_RANGES_LEVEL = 4;

  /**
   * From this level on every group keeps reservations, and they cover all keys of a transaction.
   */
  int FULL_RESERVATION_LEVEL = 4;

  /** From this level on a {@link Prepare} may decide, and a {@link Settled} may name several. */
  int SHORT_COMMIT_LEVEL = 3;

  /** From this level on there is a catalog of placement, and learners may stay learners. */
  int PLACEMENT_LEVEL = 3;

  /** From this level on a request may be longer than an entry of the log. */
  int STAGED_LEVEL = 3;

  /** From this level on the store holds a checksum of the applied entries. */
  int CHECKSUM_LEVEL = 4;

  /** From this level on a {@link FinishUpload} may require that its key is unchanged. */
  int CONDITIONAL_UPLOAD_LEVEL = 4;

  /** From this level on replicas may hold read leases. The level fixes their length. */
  int READ_LEASE_LEVEL = 5;

  /** From this level on there is a register of owners. */
  int OWNERS_LEVEL = 6;

  /** From this level on the log records erasures. */
  int ERASURE_LEVEL = 6;

  /** From this level on only its sender limits the keys of a range that a transaction has read. */
  int UNCOUNTED_RANGES_LEVEL = 6;

  /** From this level on a map stores the scale of a decimal value. No request depends on it. */
  int SCALE_LEVEL = 6;

  /**
   * The feature level of the group from which on its log may hold this request; 1: always. A new
   * kind of request names the level it came with.
   */
  default int level() {
    return 1;
  }

  /** The request within a {@link Once}; any other request itself. */
  default Request unnumbered() {
    return this;
  }

  private static int levelOf(TransactionRequest transaction) {
    if (!transaction.updates().isEmpty()) {
      return UPDATES_LEVEL;
    }
    if (!transaction.assumed().isEmpty()) {
      return ASSUMED_LEVEL;
    }
    if (transaction.priority().since() != 0) {
      return PRIORITY_LEVEL;
    }
    return transaction.copies().isEmpty() ? levelOf(transaction.mutations()) : PARTS_LEVEL;
  }

  private static int levelOf(List<Mutation> mutations) {
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Put put && put.timeToLiveMillis() != 0) {
        return TIME_TO_LIVE_LEVEL;
      }
    }
    return 1;
  }

  /**
   * Write all mutations and apply all updates at one commit timestamp, without a conflict check.
   *
   * @param mutations at least one, unless there are updates; the last mutation of a key wins
   * @param updates of other keys than the mutations
   */
  record Write(List<Mutation> mutations, List<Update> updates) implements Request {
    public Write {
      mutations = List.copyOf(mutations);
      updates = List.copyOf(updates);
    }

    /** A write without updates. */
    public Write(List<Mutation> mutations) {
      this(mutations, List.of());
    }

    /** Gives an entry a new time to live, unless its value has changed. */
    public static Write ofNewLife(KeyValue entry, long millis) {
      Update ifUnchanged = Update.compareAndSet(entry.key(), entry.value(), entry.value());
      return new Write(List.of(), List.of(ifUnchanged.withTimeToLive(Duration.ofMillis(millis))));
    }

    @Override
    public int level() {
      return updates.isEmpty() ? levelOf(mutations) : UPDATES_LEVEL;
    }
  }

  /**
   * Delete every live key that has the prefix and does not have the excluded prefix.
   *
   * @param prefix empty for every key
   */
  record DeletePrefix(byte[] prefix, byte @Nullable [] excludePrefix) implements Request {

    @Override
    public boolean equals(Object o) {
      return o instanceof DeletePrefix other
          && Arrays.equals(prefix, other.prefix)
          && Arrays.equals(excludePrefix, other.excludePrefix);
    }

    @Override
    public int hashCode() {
      return 31 * Arrays.hashCode(prefix) + Arrays.hashCode(excludePrefix);
    }
  }

  /** Check the transaction's reads, and write its mutations, at once. */
  record OnePhase(TransactionRequest transaction) implements Request {

    @Override
    public int level() {
      return levelOf(transaction);
    }
  }

  /**
   * Check the transaction's reads, and lock the keys that it has read or wants to write, so that
   * {@link Commit} cannot be refused.
   *
   * @param lockMillis time made by the log after which the transaction is aborted; 0: never, for a
   *     transaction that is decided in another group
   * @param participants of a transaction that this group decides, the {@link
   *     TransactionId#decidedBy} of the other groups that it has parts in: its end is remembered
   *     until {@link Settled}
   * @param decideBefore if all participants are prepared: the same request then does what {@link
   *     Decide} does with this timestamp, and takes no lock. 0: it only prepares
   */
  record Prepare(
      TransactionId id,
      TransactionRequest transaction,
      long lockMillis,
      List<Long> participants,
      long decideBefore)
      implements Request {

    public Prepare {
      participants = List.copyOf(participants);
    }

    /** A prepare that only prepares. */
    public Prepare(
        TransactionId id,
        TransactionRequest transaction,
        long lockMillis,
        List<Long> participants) {
      this(id, transaction, lockMillis, participants, 0);
    }

    /**
     * A prepare of a transaction of this group alone, or of a transaction that another group
     * decides.
     */
    public Prepare(TransactionId id, TransactionRequest transaction, long lockMillis) {
      this(id, transaction, lockMillis, List.of());
    }

    @Override
    public int level() {
      return Math.max(
          decides()
              ? SHORT_COMMIT_LEVEL
              : isBlind() ? BLIND_LEVEL : isOfSeveral() ? GROUPS_LEVEL : 1,
          levelOf(transaction));
    }

    /** Whether this request ends the transaction, too. */
    public boolean decides() {
      return decideBefore != 0;
    }

    /**
     * Whether this request is a part of a transaction over several groups that has read nothing
     * here.
     */
    public boolean isBlind() {
      return isOfSeveral()
          && transaction.startTs() == TransactionRequest.BLIND
          && transaction.readsNothing();
    }

    /** Whether the transaction has parts in other groups. */
    public boolean isOfSeveral() {
      return lockMillis == 0 || !participants.isEmpty();
    }
  }

  /** Make the writes of a prepared transaction visible, and give its locks back. */
  record Commit(TransactionId id) implements Request {}

  /**
   * In the group that decides: {@link Commit} if the log has not reached a time, else {@link
   * Abort}.
   *
   * @param before from this timestamp on, a value that was read may have expired
   */
  record Decide(TransactionId id, long before) implements Request {

    @Override
    public int level() {
      return GROUPS_LEVEL;
    }
  }

  /** Give up a transaction, prepared or not; a {@link Prepare} that comes later is refused. */
  record Abort(TransactionId id) implements Request {}

  /**
   * All participants of some transactions that this group has decided have heard how they ended.
   *
   * @param ids at least one
   */
  record Settled(List<TransactionId> ids) implements Request {

    public Settled {
      ids = List.copyOf(ids);
    }

    /** Settles one transaction. */
    public Settled(TransactionId id) {
      this(List.of(id));
    }

    @Override
    public int level() {
      return ids.size() == 1 ? GROUPS_LEVEL : SHORT_COMMIT_LEVEL;
    }
  }

  /**
   * Replace the catalog of routes, if it has the expected version.
   *
   * @param replaced the version that is replaced; 0: there is none yet
   * @param content opaque to the state machine; the new version is one above the replaced version
   * @param placement whether it is the catalog of placement, which has versions of its own
   */
  record Routes(long replaced, byte[] content, boolean placement) implements Request {

    /** For the catalog of routes. */
    public Routes(long replaced, byte[] content) {
      this(replaced, content, false);
    }

    @Override
    public int level() {
      return placement ? PLACEMENT_LEVEL : GROUPS_LEVEL;
    }

    @Override
    public boolean equals(Object o) {
      return o instanceof Routes other
          && placement == other.placement
          && replaced == other.replaced
          && Arrays.equals(content, other.content);
    }

    @Override
    public int hashCode() {
      return 31 * Long.hashCode(replaced) + Arrays.hashCode(content);
    }
  }

  /**
   * One step in handing ranges over from one group to another, see the package {@code
   * io.kvorum.fsm.interpret}.
   *
   * @param ranges none empty; exactly one, except for {@link Step#HOLD}
   * @param move names the attempt; a later attempt has a higher number
   * @param after the commit is above this timestamp
   */
  record HandOver(Step step, List<KeyRange> ranges, long move, long after) implements Request {

    /** What happens to the ranges. */
    public enum Step {
      /** The group holds these ranges, and no others, unless its holdings are set already. */
      HOLD,
      /** The group takes in {@link Received data} of a range that another group holds. */
      RECEIVE,
      /** The group holds the range that it has received. */
      TAKE,
      /** The group refuses new writes. */
      CLOSE,
      /** The group holds the range no longer. */
      GIVE,
      /** The group goes on holding the range after all. */
      REOPEN,
      /** The data that is left of the range was deleted. */
      FORGET
    }

    public HandOver {
      ranges = List.copyOf(ranges);
    }

    @Override
    public int level() {
      return GROUPS_LEVEL;
    }
  }

  /**
   * Write data of a range that the group does not hold, on behalf of the move that hands the range
   * over.
   *
   * @param mutations at least one
   */
  record Received(long move, List<Mutation> mutations) implements Request {

    public Received {
      mutations = List.copyOf(mutations);
    }

    @Override
    public int level() {
      return GROUPS_LEVEL;
    }
  }

  /**
   * Open a session: {@link Outcome.Committed#commitTs} is its name.
   *
   * @param timeToLiveMillis time made by the log without a request or a {@link KeepAlive} of the
   *     session after which it expires
   */
  record OpenSession(long timeToLiveMillis) implements Request {}

  /** Open, renew or end a lease, and change the keys that it holds. */
  record Lease(LeaseBatch batch) implements Request {

    @Override
    public int level() {
      return LEASE_LEVEL;
    }
  }

  /** Prolong a session. */
  record KeepAlive(long session) implements Request {}

  /** End a session, and forget the outcomes that it remembers. */
  record CloseSession(long session) implements Request {}

  /** Raise the watermark; a lower or equal value changes nothing. */
  record Watermark(long minRetainedTs) implements Request {}

  /**
   * Let time pass, at least to a timestamp.
   *
   * @param atLeast 0 for the leader's clock alone
   */
  record Clock(long atLeast, Kind kind) implements Request {

    /** The source of the time. */
    public enum Kind {
      /** The log advances to the leader's clock, too. */
      OWN,
      /** The log follows another group of its store: it goes no further than the timestamp. */
      FOLLOW,
      /**
       * Like {@link #FOLLOW}, however far the timestamp is ahead of the leader's clock. Only nodes
       * may ask for it.
       */
      LEAP,
      /**
       * As {@link #OWN}, and the leader gets a ceiling a few seconds ahead: later leaders commit
       * above it. The next clock of the kind {@link #OWN} ends the ceiling.
       */
      CEILING;

      /** Whether the log goes to another group's time, and not to the leader's clock. */
      public boolean follows() {
        return this == FOLLOW || this == LEAP;
      }
    }

    /** A request that advances to the leader's clock, too. */
    public Clock(long atLeast) {
      this(atLeast, Kind.OWN);
    }

    @Override
    public int level() {
      return kind == Kind.OWN ? 1 : FOLLOW_LEVEL;
    }

    @Override
    public String toString() {
      return "Clock[atLeast=" + atLeast + (kind == Kind.OWN ? "" : ", kind=" + kind) + "]";
    }
  }

  /**
   * Carry a request out once, however often it is sent.
   *
   * @param session an open session
   * @param sequence 1 or more; different for each request of the session
   * @param acknowledgedBelow no lower sequence will be sent or asked for again; at most the
   *     sequence itself, 0 to say nothing
   * @param request any request that is not about a session, and is no {@code Once} itself
   */
  record Once(long session, long sequence, long acknowledgedBelow, Request request)
      implements Request {

    @Override
    public int level() {
      return request.level();
    }

    @Override
    public Request unnumbered() {
      return request;
    }
  }

  /**
   * Add chunks to a value that is written in pieces, and is visible only once it is finished.
   *
   * @param upload 0 to begin an upload: {@link Outcome.Committed#commitTs} is its name
   * @param first the number of the first of these chunks, counted from 0; a chunk that is there
   *     already is compared and not written again
   * @param chunks at least one
   * @param idleMillis time made by the log without progress after which the upload is given up
   */
  record Upload(long upload, long first, List<byte[]> chunks, long idleMillis) implements Request {

    public Upload {
      chunks = List.copyOf(chunks);
    }

    @Override
    public boolean equals(Object o) {
      return o instanceof Upload other
          && upload == other.upload
          && first == other.first
          && idleMillis == other.idleMillis
          && byContent(chunks).equals(byContent(other.chunks));
    }

    @Override
    public int hashCode() {
      return Objects.hash(upload, first, idleMillis, byContent(chunks));
    }

    private static List<ByteBuffer> byContent(List<byte[]> chunks) {
      return chunks.stream().map(ByteBuffer::wrap).toList();
    }

    /** The lengths of the chunks: values stay out of logs. */
    @Override
    public String toString() {
      return "Upload[upload="
          + upload
          + ", first="
          + first
          + ", chunks="
          + chunks.stream().map(chunk -> chunk.length).toList()
          + ", idleMillis="
          + idleMillis
          + "]";
    }
  }

  /**
   * Add blobs to a value whose bytes are kept beside the log. Its first request adds none: so the
   * value has begun before the first blob is stored anywhere.
   *
   * @param upload 0 to begin an upload: {@link Outcome.Committed#commitTs} is its name
   * @param first the number of the first of these blobs, counted from 0; a blob that is there
   *     already is compared and not written again
   * @param parts the blobs, which a majority of the voters holds
   * @param idleMillis time made by the log without progress after which the upload is given up
   */
  record UploadParts(long upload, long first, List<Blob> parts, long idleMillis)
      implements Request {

    public UploadParts {
      parts = List.copyOf(parts);
    }

    @Override
    public int level() {
      return PARTS_LEVEL;
    }
  }

  /**
   * Let a value that was written in chunks refer to the same bytes beside the log instead. No read
   * sees a difference.
   *
   * @param upload holds the blobs; it is gone afterwards
   * @param replaced the finished upload with the chunks
   * @param parts the number of blobs
   * @param length bytes of all blobs
   * @param checksum of the references, see {@code io.kvorum.fsm.interpret.UploadChecksum}
   */
  record ReplaceUpload(long upload, long replaced, long parts, long length, int checksum)
      implements Request {

    @Override
    public int level() {
      return PARTS_LEVEL;
    }
  }

  /**
   * Make a value that was written in pieces visible, all of it, as a version of a key.
   *
   * @param chunks how many there are
   * @param length bytes of all chunks
   * @param checksum of all chunks, see {@code io.kvorum.fsm.interpret.UploadChecksum}
   * @param expireAt 0: never
   * @param timeToLiveMillis instead of expireAt: counted from the commit; 0: none
   * @param move as in {@link Received}; 0: a user writes the value
   * @param unchangedSince a version of the key above this timestamp is a conflict; 0: no check
   */
  record FinishUpload(
      long upload,
      byte[] key,
      long chunks,
      long length,
      int checksum,
      long expireAt,
      long timeToLiveMillis,
      long move,
      long unchangedSince)
      implements Request {

    /** A request that checks no versions. */
    public FinishUpload(
        long upload,
        byte[] key,
        long chunks,
        long length,
        int checksum,
        long expireAt,
        long timeToLiveMillis,
        long move) {
      this(upload, key, chunks, length, checksum, expireAt, timeToLiveMillis, move, 0);
    }

    /** A request for a value that a user writes. */
    public FinishUpload(
        long upload,
        byte[] key,
        long chunks,
        long length,
        int checksum,
        long expireAt,
        long timeToLiveMillis) {
      this(upload, key, chunks, length, checksum, expireAt, timeToLiveMillis, 0);
    }

    /** A request without a time to live. */
    public FinishUpload(
        long upload, byte[] key, long chunks, long length, int checksum, long expireAt) {
      this(upload, key, chunks, length, checksum, expireAt, 0);
    }

    @Override
    public int level() {
      if (unchangedSince != 0) {
        return CONDITIONAL_UPLOAD_LEVEL;
      }
      return move != 0 ? GROUPS_LEVEL : timeToLiveMillis == 0 ? 1 : TIME_TO_LIVE_LEVEL;
    }

    @Override
    public boolean equals(Object o) {
      return o instanceof FinishUpload other
          && upload == other.upload
          && Arrays.equals(key, other.key)
          && chunks == other.chunks
          && length == other.length
          && checksum == other.checksum
          && expireAt == other.expireAt
          && timeToLiveMillis == other.timeToLiveMillis
          && move == other.move
          && unchangedSince == other.unchangedSince;
    }

    @Override
    public int hashCode() {
      return Objects.hash(
          upload,
          Arrays.hashCode(key),
          chunks,
          length,
          checksum,
          expireAt,
          timeToLiveMillis,
          move,
          unchangedSince);
    }
  }

  /**
   * Name the replicas that may hold a read lease. A later leader waits for these.
   *
   * @param term of the leader that grants the leases; the request is refused in any other
   */
  record ReadLeaseHolders(long term, List<String> replicas) implements Request {
    public ReadLeaseHolders {
      replicas = List.copyOf(replicas);
    }

    @Override
    public int level() {
      return READ_LEASE_LEVEL;
    }
  }

  /**
   * Change entries in the register of owners.
   *
   * @param seen the timestamp of the last change that the sender has seen; 0: it has seen no entry
   * @param changes their keys are paths, and their values entries; expiries count for nothing
   * @param revokes whether processes must stop relying on the entries that they have read
   */
  record ChangeOwners(long seen, List<Mutation> changes, boolean revokes) implements Request {
    public ChangeOwners {
      changes = List.copyOf(changes);
    }

    @Override
    public int level() {
      return OWNERS_LEVEL;
    }
  }

  /** One step of an erasure, see {@link io.kvorum.fsm.interpret.Erasures}. */
  record Erase(Stage step, long ts) implements Request {
    /** What happens. */
    public enum Stage {
      /** An operator asks all groups to erase now. The timestamp is not used. */
      WISH,
      /** An erasure begins. The timestamp is that of the wish which it serves, or 0. */
      MARK,
      /** All members have erased up to the mark with this timestamp. */
      DONE
    }

    @Override
    public int level() {
      return ERASURE_LEVEL;
    }
  }

  /** Forget a value that was written in pieces and is not finished. */
  record AbortUpload(long upload) implements Request {}

  /**
   * All members of the group support this feature level: requests that need it may follow. A lower
   * or equal level changes nothing. No group may skip {@link #HISTORY_LEVEL}.
   *
   * @param level also the level that this request needs, so that a replica that does not know it
   *     stops here
   */
  record RaiseLevel(int level) implements Request {}

  /**
   * Begins a history, and raises the feature level to {@link #HISTORY_LEVEL}.
   *
   * @param forkAt 0 for the first history of a group, which changes nothing if there is one. For a
   *     restored or recovered store, the lowest timestamp at which it goes on
   * @param foundedAt the time of the group's first command; 0 if it is not known, or {@link
   *     #FIRST_COMMAND}
   */
  record BeginHistory(UUID id, long forkAt, long foundedAt) implements Request {

    /** The proposer knows no earlier command. The request is refused if there was one. */
    public static final long FIRST_COMMAND = Long.MAX_VALUE;

    /** Without the time of the first command. */
    public BeginHistory(UUID id, long forkAt) {
      this(id, forkAt, 0);
    }

    @Override
    public int level() {
      return HISTORY_LEVEL;
    }
  }

  /**
   * Within {@link Once}: change nothing, but take the place of that sequence, so that a request
   * with it that has not been carried out so far never will be.
   */
  record Fence() implements Request {}

  /**
   * Carry out the request whose bytes, as {@link Commands#request} makes them, are the chunks of an
   * upload, and drop the upload. The outcome is that of this request.
   *
   * @param length of all chunks together
   */
  record Staged(long upload, long length, boolean ofMove) implements Request {

    /**
     * A staged write or transaction. Only the staged request of a move may be a {@link Received}.
     */
    public Staged(long upload, long length) {
      this(upload, length, false);
    }

    @Override
    public int level() {
      return STAGED_LEVEL;
    }
  }
}
