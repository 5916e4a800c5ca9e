// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreCorruptException;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Catalogs that say what cannot be. They are written as the format is specified. */
final class RouteFormatTest {

  /** A part of a catalog: a start, and who holds it. */
  private record Part(String start, int group) {}

  private record Written(
      List<String> groups, List<Part> firsts, List<Part> helds, int former, int wanted, int from) {

    byte[] bytes() throws IOException {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      DataOutputStream out = new DataOutputStream(bytes);
      out.writeByte(2);
      out.writeInt(groups.size());
      for (String group : groups) {
        write(out, group);
      }
      out.writeInt(firsts.size());
      for (Part part : firsts) {
        write(out, part.start());
        out.writeInt(part.group());
      }
      out.writeInt(helds.size());
      for (Part part : helds) {
        write(out, part.start());
        out.writeInt(part.group());
        out.writeLong(0);
      }
      for (int group : new int[] {former, wanted}) {
        out.writeInt(1);
        write(out, "c");
        write(out, "d");
        out.writeInt(group);
        out.writeLong(9);
      }
      out.writeInt(1);
      write(out, "c");
      write(out, "d");
      out.writeInt(from);
      out.writeInt(0);
      out.writeLong(9);
      write(out, "");
      return bytes.toByteArray();
    }

    private static void write(DataOutputStream out, String text) throws IOException {
      out.writeInt(text.length());
      out.write(text.getBytes(UTF_8));
    }
  }

  private static final List<String> GROUPS = List.of("a", "b");
  private static final List<Part> PARTS = List.of(new Part("", 0), new Part("k", 1));

  private static final Written SOUND = new Written(GROUPS, PARTS, PARTS, 1, 1, 1);

  private static Written held(Part... parts) {
    return new Written(GROUPS, PARTS, List.of(parts), 1, 1, 1);
  }

  private static Written first(Part... parts) {
    return new Written(GROUPS, List.of(parts), PARTS, 1, 1, 1);
  }

  private static Map<String, Written> broken() {
    Map<String, Written> broken = new LinkedHashMap<>();
    broken.put("holds no range", held());
    broken.put("first range begins at 6b", held(new Part("k", 0)));
    broken.put(
        "boundary 6b is not greater than 6b",
        held(new Part("", 0), new Part("k", 0), new Part("k", 1)));
    broken.put(
        "boundary 63 is not greater than 6b",
        held(new Part("", 0), new Part("k", 0), new Part("c", 1)));
    broken.put("boundary  is not greater than ", held(new Part("", 0), new Part("", 1)));
    broken.put("group number 2, but has only 2", held(new Part("", 0), new Part("k", 2)));
    broken.put("group number -1, but has only 2", held(new Part("", -1)));
    broken.put("at first: holds no range", first());
    broken.put("at first: first range begins at 6b", first(new Part("k", 0)));
    broken.put("at first: group number 2, but has only 2", first(new Part("", 2)));
    broken.put("group a is listed twice", new Written(List.of("a", "a"), PARTS, PARTS, 1, 1, 1));
    broken.put(
        "former: group number 2, but has only 2", new Written(GROUPS, PARTS, PARTS, 2, 1, 1));
    broken.put(
        "wanted: group number 3, but has only 2", new Written(GROUPS, PARTS, PARTS, 1, 3, 1));
    broken.put("piece: group number 4, but has only 2", new Written(GROUPS, PARTS, PARTS, 1, 1, 4));
    return broken;
  }

  @TestFactory
  Stream<DynamicTest> aBrokenCatalogIsRefused() {
    return broken().entrySet().stream()
        .map(one ->
            dynamicTest(
                one.getKey(),
                () -> {
                  byte[] bytes = one.getValue().bytes();
                  assertThatThrownBy(() -> RouteFormat.decode(1, bytes))
                      .isInstanceOf(StoreCorruptException.class)
                      .hasMessageContaining(
                          one.getKey().substring(one.getKey().indexOf(':') + 1).strip());
                }));
  }

  @Test
  void aSoundOneIsRead() throws IOException {
    RouteTable table = RouteFormat.decode(4, SOUND.bytes());
    assertThat(table.routes()).isEqualTo(Routes.all("a").from("k".getBytes(UTF_8), "b"));
    assertThat(RouteFormat.encode(table)).isEqualTo(SOUND.bytes());
  }

  /* Whatever the bytes are: they are refused as damage, or make a catalog that can be. */
  @Property(tries = 3000)
  void changedBytesAreRefusedOrSound(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    byte[] bytes = SOUND.bytes();
    for (int i = random.nextInt(3); i >= 0; i--) {
      bytes[random.nextInt(bytes.length)] = (byte) (random.nextInt(8) - 2);
    }
    RouteTable table;
    try {
      table = RouteFormat.decode(1, bytes);
    } catch (StoreCorruptException e) {
      return;
    }
    List<RouteTable.Held> held = table.held();
    assertThat(held.get(0).start()).isEmpty();
    for (int i = 1; i < held.size(); i++) {
      assertThat(Arrays.compareUnsigned(held.get(i - 1).start(), held.get(i).start())).isNegative();
    }
    assertThat(new HashSet<>(table.groups())).hasSameSizeAs(table.groups());
    assertThat(table.groups()).containsAll(table.routes().groups());
    assertThat(table.groups()).containsAll(table.first().groups());
    assertThat(table.parts(KeyRange.all(), Long.MAX_VALUE)).isNotEmpty();
  }

  /* It cannot get into the log, either: only tables are written there. */
  @Test
  void noTableIsMadeOfIt() {
    RouteTable table = RouteTable.first(Routes.all("a").from("k".getBytes(UTF_8), "b"));
    assertThatThrownBy(() -> table.withGroup("b"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("group b is listed twice");
  }
}
