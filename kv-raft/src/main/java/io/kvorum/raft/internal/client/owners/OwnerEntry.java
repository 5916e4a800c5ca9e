// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.owners;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.KeyOwner.Kind;
import io.kvorum.api.internal.text.KeyText;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An owner, and what the register knows of it. The package specifies the bytes.
 *
 * @param isInherited whether it had keys when it entered, which may be those of unknown neighbours
 * @param overlaps whether it was let in although it shares keys, as both were stored already
 * @param isLeaving whether it was found empty, and may soon be deleted
 * @param changedAt the timestamp of its last change; 0 if it is not stored
 */
record OwnerEntry(
    KeyOwner owner, boolean isInherited, boolean overlaps, boolean isLeaving, long changedAt) {

  private static final int INHERITED = 1;
  private static final int OVERLAPS = 2;
  private static final int LEAVING = 4;

  /** For an owner that is not stored. */
  OwnerEntry(KeyOwner owner) {
    this(owner, false, false, false, 0);
  }

  static OwnerEntry decode(String name, long changedAt, byte[] bytes) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      Kind kind = Kind.valueOf(in.readUTF());
      int flags = in.readUnsignedByte();
      Map<String, Integer> places = new TreeMap<>();
      while (in.available() > 0) {
        places.put(in.readUTF(), in.readUnsignedByte());
      }
      return new OwnerEntry(
          new KeyOwner(kind, name, places),
          (flags & INHERITED) != 0,
          (flags & OVERLAPS) != 0,
          (flags & LEAVING) != 0,
          changedAt);
    } catch (IOException | IllegalArgumentException e) {
      throw new KvException("cannot read the owner of " + KeyText.of(name.getBytes(UTF_8)), e);
    }
  }

  byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeUTF(kind().name());
      out.writeByte(
          (isInherited ? INHERITED : 0) | (overlaps ? OVERLAPS : 0) | (isLeaving ? LEAVING : 0));
      for (var place : new TreeMap<>(owner.places()).entrySet()) {
        out.writeUTF(place.getKey());
        out.writeByte(place.getValue());
      }
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: cannot write to a byte array", e);
    }
    return bytes.toByteArray();
  }

  Kind kind() {
    return owner.kind();
  }

  byte[] name() {
    return owner.name().getBytes(UTF_8);
  }

  boolean hasOneKey() {
    return kind() == Kind.COUNTER || kind() == Kind.SEQUENCE;
  }

  boolean isTableOrQueue() {
    return kind() == Kind.TABLE || kind() == Kind.QUEUE;
  }

  KeyRange keys() {
    return hasOneKey() ? KeyRange.only(name()) : KeyRange.prefix(name());
  }

  /** Whether the keys of an owner within this one may be entries of both. */
  boolean sharesWith(OwnerEntry inner) {
    return kind() == Kind.OVERLAPPING
        || inner.kind() == Kind.OVERLAPPING
        || (kind() == Kind.NUMBERS && inner.hasOneKey());
  }

  /** A component that this entry and an owner of the same keys have at different places. */
  Optional<String> misplacedBy(KeyOwner other) {
    return other.places().keySet().stream()
        .filter(name -> owner.places().containsKey(name))
        .filter(name -> !Objects.equals(other.places().get(name), owner.places().get(name)))
        .sorted()
        .findFirst();
  }

  /** Whether this entry already says all that an owner of the same keys would enter. */
  boolean admits(KeyOwner other) {
    return !isLeaving
        && (kind() == Kind.OVERLAPPING) == (other.kind() == Kind.OVERLAPPING)
        && kind().compareTo(other.kind()) >= 0
        && owner.places().entrySet().containsAll(other.places().entrySet());
  }

  /** The owner of this entry once another one of the same keys has entered too. */
  KeyOwner joinedBy(KeyOwner other) {
    Map<String, Integer> places = new TreeMap<>(owner.places()); // a former name keeps its place
    places.putAll(other.places());
    return new KeyOwner(
        kind().compareTo(other.kind()) >= 0 ? kind() : other.kind(), owner.name(), places);
  }

  OwnerEntry leaving(boolean leaves) {
    return new OwnerEntry(owner, isInherited, overlaps, leaves, changedAt);
  }

  /** For a message. */
  String describe() {
    byte[] name = name();
    return switch (kind()) {
      case NUMBERS, MAP, OVERLAPPING -> "the map " + KeyText.of(name);
      case KVORUM -> "Kvorum's own prefix " + KeyText.of(name);
      case COUNTER, SEQUENCE, TABLE, QUEUE ->
          "the "
              + kind().name().toLowerCase(Locale.ROOT)
              + " "
              + KeyText.of(isTableOrQueue() ? Arrays.copyOf(name, name.length - 1) : name);
    };
  }
}
