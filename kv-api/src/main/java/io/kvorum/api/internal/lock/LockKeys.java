// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import java.util.Arrays;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values of locks, as {@link io.kvorum.api.lock} specifies them. Users can write any
 * bytes there, so each decoder returns null for bytes of another form.
 */
public final class LockKeys {

  /** The prefix of all keys of locks. */
  public static final String NAME = "kvorum.lock/";

  private static final byte[] PREFIX = NAME.getBytes(UTF_8);
  private static final byte[] SEAT_PREFIX = (NAME + "seat/").getBytes(UTF_8);
  private static final byte[] QUEUE_PREFIX = (NAME + "queue/").getBytes(UTF_8);

  /** All keys of locks. */
  public static final KeyRange ALL = KeyRange.prefix(PREFIX);

  /** The seats of all locks. */
  public static final KeyRange SEATS = KeyRange.prefix(SEAT_PREFIX);

  /** The tickets of all locks. */
  public static final KeyRange TICKETS = KeyRange.prefix(QUEUE_PREFIX);

  /** The owner of a seat that is free, and only remembers where its queue begins. */
  public static final UUID NO_OWNER = new UUID(0, 0);

  /** The most seats of one lock. */
  public static final int MOST_PERMITS = 100;

  /** The version of a UUID that is left to applications. */
  private static final int CANDIDATE_VERSION = 8;

  private static final Codec<SeatKey> SEAT_KEY = Codec.ofRecord(SeatKey.class);
  private static final Codec<Seat> SEAT = Codec.ofRecord(Seat.class);
  private static final Codec<Ticket> TICKET = Codec.ofRecord(Ticket.class);
  private static final Codec<Waiter> WAITER = Codec.ofRecord(Waiter.class);
  private static final Codec<OriginKey> ORIGIN_KEY = Codec.ofRecord(OriginKey.class);

  private LockKeys() {}

  /** Follows the seats of its lock, so that it lies in their group. */
  record OriginKey(String lock, int number, UUID claim) {}

  /**
   * The key for the {@link io.kvorum.api.internal.LeaseOrigin} of a claim that transactions keep.
   */
  public static byte[] originKey(String lock, UUID claim) {
    return joined(SEAT_PREFIX, ORIGIN_KEY.encode(new OriginKey(lock, MOST_PERMITS, claim)));
  }

  /** The claim of an {@link #originKey}; null for any other key. */
  public static @Nullable UUID claimOfOrigin(byte[] key) {
    OriginKey origin = decodeKey(SEAT_PREFIX, ORIGIN_KEY, key);
    return origin == null ? null : origin.claim();
  }

  /** The place of one holder. A semaphore has one for each permit, any other lock only number 0. */
  public record SeatKey(String lock, int number) {

    public byte[] encode() {
      return joined(SEAT_PREFIX, SEAT_KEY.encode(this));
    }

    public static @Nullable SeatKey decode(byte[] key) {
      return decodeKey(SEAT_PREFIX, SEAT_KEY, key);
    }
  }

  /**
   * The value of a seat.
   *
   * @param owner the id of the claim that holds it
   * @param holder the candidate of an election; for other locks the node, or empty
   * @param queueFrom no ticket of the lock is older; this lets a scan of the queue skip deleted
   *     tickets
   */
  public record Seat(UUID owner, String holder, long queueFrom) {

    public boolean isFree() {
      return owner.equals(NO_OWNER);
    }

    public byte[] encode() {
      return SEAT.encode(this);
    }

    public static @Nullable Seat decode(byte @Nullable [] value) {
      return decodeOrNull(SEAT, value);
    }
  }

  /**
   * A place in the queue of a lock.
   *
   * @param since a timestamp, which orders the queue
   * @param id the id of the claim that waits
   */
  public record Ticket(String lock, long since, UUID id) {

    public byte[] encode() {
      return joined(QUEUE_PREFIX, TICKET.encode(this));
    }

    public static @Nullable Ticket decode(byte[] key) {
      return decodeKey(QUEUE_PREFIX, TICKET, key);
    }
  }

  /** The value of a ticket: the data that is written into the seat when the waiter gets it. */
  public record Waiter(String holder, long timeToLiveMillis) {

    public byte[] encode() {
      return WAITER.encode(this);
    }

    public static @Nullable Waiter decode(byte @Nullable [] value) {
      return decodeOrNull(WAITER, value);
    }
  }

  /** The id of a claim, marked as that of a candidate: it is meant to wait for long. */
  public static UUID ofCandidate(UUID id) {
    return new UUID(
        (id.getMostSignificantBits() & ~0xF000L) | (CANDIDATE_VERSION << 12),
        id.getLeastSignificantBits());
  }

  /** Whether the id is {@link #ofCandidate}. Releases before 0.5 mark none. */
  public static boolean isOfCandidate(UUID id) {
    return id.version() == CANDIDATE_VERSION;
  }

  /** Whether the key is one of {@link #ALL}. */
  public static boolean contains(byte[] key) {
    return startsWith(key, PREFIX);
  }

  /** The seats of a lock. */
  public static KeyRange seats(String lock) {
    return KeyRange.of(new SeatKey(lock, 0).encode(), new SeatKey(lock, MOST_PERMITS).encode());
  }

  /** The tickets of a lock from a timestamp on. */
  public static KeyRange queue(String lock, long from) {
    UUID lowest = new UUID(0, 0);
    return KeyRange.of(
        new Ticket(lock, from, lowest).encode(), new Ticket(lock, Long.MAX_VALUE, lowest).encode());
  }

  private static byte[] joined(byte[] prefix, byte[] rest) {
    byte[] key = Arrays.copyOf(prefix, prefix.length + rest.length);
    System.arraycopy(rest, 0, key, prefix.length, rest.length);
    return key;
  }

  private static boolean startsWith(byte[] key, byte[] prefix) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }

  private static <T> @Nullable T decodeKey(byte[] prefix, Codec<T> codec, byte[] key) {
    return startsWith(key, prefix)
        ? decodeOrNull(codec, Arrays.copyOfRange(key, prefix.length, key.length))
        : null;
  }

  private static <T> @Nullable T decodeOrNull(Codec<T> codec, byte @Nullable [] bytes) {
    try {
      return bytes == null ? null : codec.decode(bytes);
    } catch (RuntimeException e) {
      return null;
    }
  }
}
