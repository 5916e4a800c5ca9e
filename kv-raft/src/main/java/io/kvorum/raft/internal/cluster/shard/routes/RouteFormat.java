// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable.Former;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable.Held;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable.Piece;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable.Wanted;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of the catalog, version 2, or 3 while it has splits, or 4 once it has notes. Version 4
 * needs feature level 3. Integers are big-endian:
 *
 * <pre>
 *   catalog := u8 version  u32 groups group*  u32 firsts first*  u32 helds held*
 *              u32 formers former*  u32 wanteds wanted*  u32 pieces piece*  bytes problem
 *                                                            one piece at most; the problem in UTF-8
 *              [ u32 splits bytes* ]                           from version 3 on; rising
 *              [ notes ]                                       in version 4
 *   notes   := u64 shardedAt  u32 retireds group*  u32 forks { group  u64 beginTs }
 *   group   := bytes                                           its name in UTF-8
 *   first   := bytes start  u32 group                          as held
 *   held    := bytes start  u32 group  u64 since               rising; the first at the empty key
 *   former  := range  u32 group  u64 until
 *   wanted  := range  u32 to  i64 number                      below 0: a further piece
 *   piece   := range  u32 from  u32 to  u64 number
 *   range   := bytes start  bytes end                          u32 -1: no bound
 *   bytes   := u32 length  u8*
 * </pre>
 */
public final class RouteFormat {

  private static final byte VERSION = 2;
  private static final byte VERSION_WITH_SPLITS = 3;
  private static final byte VERSION_WITH_NOTES = 4;

  private RouteFormat() {}

  public static byte[] encode(RouteTable table) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      byte format =
          !table.notes().equals(GroupNotes.NONE)
              ? VERSION_WITH_NOTES
              : table.splits().isEmpty() ? VERSION : VERSION_WITH_SPLITS;
      out.writeByte(format);
      out.writeInt(table.names().size());
      for (String group : table.names()) {
        write(out, group.getBytes(UTF_8));
      }
      List<Routes.Part> first = table.first().parts(KeyRange.all());
      out.writeInt(first.size());
      for (Routes.Part part : first) {
        byte[] start = part.range().start();
        write(out, start == null ? new byte[0] : start);
        out.writeInt(table.names().indexOf(part.group()));
      }
      out.writeInt(table.held().size());
      for (Held held : table.held()) {
        write(out, held.start());
        out.writeInt(held.group());
        out.writeLong(held.since());
      }
      out.writeInt(table.formers().size());
      for (Former former : table.formers()) {
        write(out, former.keys());
        out.writeInt(former.group());
        out.writeLong(former.until());
      }
      List<Wanted> all = new ArrayList<>(table.wanted());
      // The stored format has room for one piece; negative numbers mark the others.
      table.pieces().stream()
          .skip(1)
          .forEach(more -> all.add(new Wanted(more.keys(), more.to(), -more.number())));
      out.writeInt(all.size());
      for (Wanted wanted : all) {
        write(out, wanted.keys());
        out.writeInt(wanted.to());
        out.writeLong(wanted.number());
      }
      Piece piece = table.pieces().isEmpty() ? null : table.pieces().get(0);
      out.writeInt(piece == null ? 0 : 1);
      if (piece != null) {
        write(out, piece.keys());
        out.writeInt(piece.from());
        out.writeInt(piece.to());
        out.writeLong(piece.number());
      }
      write(out, table.problem().getBytes(UTF_8));
      if (format >= VERSION_WITH_SPLITS) {
        out.writeInt(table.splits().size());
        for (byte[] split : table.splits()) {
          write(out, split);
        }
      }
      if (format == VERSION_WITH_NOTES) {
        write(out, table.notes());
      }
    } catch (IOException e) {
      throw new UncheckedIOException("could not encode the routes", e);
    }
    return bytes.toByteArray();
  }

  private static void write(DataOutputStream out, GroupNotes notes) throws IOException {
    out.writeLong(notes.shardedAt());
    out.writeInt(notes.retired().size());
    for (String group : new TreeSet<>(notes.retired())) {
      write(out, group.getBytes(UTF_8));
    }
    out.writeInt(notes.forks().size());
    for (String group : new TreeSet<>(notes.forks().keySet())) {
      write(out, group.getBytes(UTF_8));
      out.writeLong(notes.forkedAt(group));
    }
  }

  private static GroupNotes notes(ByteBuffer in) {
    long shardedAt = in.getLong();
    Set<String> retired = Set.copyOf(many(in, next -> new String(present(next), UTF_8)));
    Map<String, Long> forks = new HashMap<>();
    many(in, next -> Map.entry(new String(present(next), UTF_8), next.getLong()))
        .forEach(fork -> forks.put(fork.getKey(), fork.getValue()));
    return new GroupNotes(shardedAt, retired, forks);
  }

  private static void write(DataOutputStream out, KeyRange range) throws IOException {
    write(out, range.start());
    write(out, range.end());
  }

  private static void write(DataOutputStream out, byte @Nullable [] bytes) throws IOException {
    out.writeInt(bytes == null ? -1 : bytes.length);
    if (bytes != null) {
      out.write(bytes);
    }
  }

  /**
   * Decodes a catalog.
   *
   * @throws StoreCorruptException if the bytes are no catalog, have another version, or describe an
   *     impossible state
   */
  public static RouteTable decode(long version, byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      byte format = in.get();
      if (format < VERSION || format > VERSION_WITH_NOTES) {
        throw new StoreCorruptException(
            "this release of Kvorum does not support version "
                + format
                + " of the route format; upgrade this node or client",
            null);
      }
      List<String> groups = many(in, next -> new String(present(next), UTF_8));
      Routes first =
          RouteTable.routes(many(in, next -> new Held(present(next), next.getInt(), 0)), groups);
      List<Held> held = many(in, next -> new Held(present(next), next.getInt(), next.getLong()));
      List<Former> formers =
          many(in, next -> new Former(range(next), next.getInt(), next.getLong()));
      List<Wanted> wanted =
          many(in, next -> new Wanted(range(next), next.getInt(), next.getLong()));
      List<Piece> pieces =
          many(in, next -> new Piece(range(next), next.getInt(), next.getInt(), next.getLong()));
      String problem = new String(present(in), UTF_8);
      List<byte[]> splits = format == VERSION ? List.of() : many(in, RouteFormat::present);
      GroupNotes notes = format == VERSION_WITH_NOTES ? notes(in) : GroupNotes.NONE;
      if (in.hasRemaining() || pieces.size() > 1) {
        throw new StoreCorruptException("the route catalog contains invalid data", null);
      }
      Routes now = RouteTable.routes(held, groups);
      for (Wanted one : wanted) {
        if (one.number() < 0) {
          int from = groups.indexOf(now.parts(one.keys()).get(0).group());
          pieces.add(new Piece(one.keys(), from, one.to(), -one.number()));
        }
      }
      wanted.removeIf(one -> one.number() < 0);
      return new RouteTable(
          version, first, groups, held, formers, wanted, pieces, problem, splits, notes);
    } catch (BufferUnderflowException e) {
      throw new StoreCorruptException("the route catalog cannot be read", e);
    } catch (IllegalArgumentException e) {
      throw new StoreCorruptException(String.valueOf(e.getMessage()), e);
    }
  }

  private static <T> List<T> many(ByteBuffer in, Function<ByteBuffer, T> one) {
    int count = in.getInt();
    if (count < 0) {
      throw new BufferUnderflowException();
    }
    List<T> found = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      found.add(one.apply(in));
    }
    return found;
  }

  private static KeyRange range(ByteBuffer in) {
    byte[] start = bytes(in);
    return new KeyRange(start, bytes(in));
  }

  private static byte[] present(ByteBuffer in) {
    byte[] bytes = bytes(in);
    if (bytes == null) {
      throw new BufferUnderflowException();
    }
    return bytes;
  }

  private static byte @Nullable [] bytes(ByteBuffer in) {
    int length = in.getInt();
    if (length == -1) {
      return null;
    }
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }
}
