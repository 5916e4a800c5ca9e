// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.testkit.KvorumTest;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Only {@code startingWith} takes a name for the beginning of longer ones. */
@KvorumTest
final class StartingWithTest {

  record User(String id, int team, String login) {}

  record Member(int team, String login) {}

  private static final List<String> ANNS =
      List.of(
          "ann",
          "ann\0",
          "ann/1",
          "anna",
          "ann" + Character.toString(Character.MAX_CODE_POINT) + "!");

  private static Table<String, User> users(ReplicatedKv kv) {
    var users =
        Table.builder("users", User.class, "id", String.class)
            .index("by-login", "login")
            .index("by-team", "team", "lower(login)")
            .open(kv);
    List.of(ANNS, List.of("an", "ano"))
        .forEach(ids -> ids.forEach(id -> users.put(new User(id, 1, id))));
    return users;
  }

  private static void assertRefused(ThrowingCallable call, String words) {
    assertThatThrownBy(call)
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining(words);
  }

  @Test
  void underRefusesATextThatEndsWithALetterOrADigit(ReplicatedKv kv) {
    KvListing<String> ids = users(kv).entries().map(KvEntry::getKey);
    for (String name : List.of("ann", "a/1", "zo\u00eb", "zoe\u0308", "\ud840\udc00")) {
      assertRefused(() -> ids.under(name).removeAll(), "startingWith");
      assertRefused(() -> ids.underAny(List.of("a/", name)).removeAll(), "startingWith");
      assertRefused(() -> kv.entries(KeyRange.all()).under(bytes(name)).count(), "startingWith");
    }
    assertThat(ids.under("ann/").stream()).containsExactly("ann/1");
    assertThat(ids.under("").count()).isEqualTo(7);
    assertThat(kv.entries(KeyRange.all()).under(bytes("users/row/")).count()).isEqualTo(7);
  }

  @Test
  void itSelectsByAKeyAComponentOrAnIndexedField(ReplicatedKv kv) {
    Table<String, User> users = users(kv);
    var members = kv.map("members/", Codec.ofRecord(Member.class), Codec.utf8());
    users.entries().stream().forEach(user -> members.put(new Member(1, user.getKey()), ""));

    for (KvListing<String> anns :
        List.of(
            users.entries().map(KvEntry::getKey).startingWith("ann"),
            users.entriesBy("by-login").map(KvEntry::getKey).startingWith("ann"),
            users.entriesBy("by-team").map(KvEntry::getKey).under(1).startingWith("ANN"),
            members.keys().map(Member::login).underAny(List.of(1, 2)).startingWith("ann"))) {
      KvPage<String> last = anns.reverse().page(null, 2);
      assertThat(anns.stream()).containsExactlyElementsOf(ANNS);
      assertThat(anns.count()).isEqualTo(ANNS.size());
      assertThat(anns.reverse().page(last.next(), 9).items())
          .isEqualTo(ANNS.subList(0, 3).reversed());
      assertThat(anns.from("anna").count()).isEqualTo(2);
    }
    assertThat(kv.entries(KeyRange.all()).startingWith(bytes("mem")).count()).isEqualTo(7);
    assertThat(users.entriesBy("by-login").startingWith("ann").removeAll()).isEqualTo(ANNS.size());
    assertThat(users.entries().map(KvEntry::getKey).stream()).containsExactly("an", "ano");
  }

  @Test
  void itNeedsATextAndIsABound(ReplicatedKv kv) {
    var members = kv.map("members/", Codec.ofRecord(Member.class), Codec.utf8()).keys();
    assertRefused(() -> members.startingWith("1"), "team");
    assertRefused(() -> users(kv).entriesBy("by-team").startingWith("1"), "by-team");
    assertRefused(() -> kv.map("n/", Codec.int32(), Codec.utf8()).keys().startingWith("1"), "utf8");
    assertRefused(() -> members.under(1).startingWith("a").under("b"), "before startingWith()");
  }
}
