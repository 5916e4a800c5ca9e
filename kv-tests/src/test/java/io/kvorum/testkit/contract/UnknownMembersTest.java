// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.TransactionMap;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.ObjectMapper;

/** An edit of a map keeps the JSON members that only another version knows. */
@KvorumTest
final class UnknownMembersTest {

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record User(
      @JsonAlias("town") @Nullable String city,
      @JsonAlias("chief") @Nullable User boss,
      @JsonAlias("staff") @Nullable List<User> team) {}

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Codec<User> OLD =
      Codec.of(JSON::writeValueAsBytes, bytes -> JSON.readValue(bytes, User.class));
  private static final User MOVED = new User("Rome", null, null);

  private ReplicatedKv kv;
  private KvMap<String, User> users;
  private KvMap<String, String> texts;

  @BeforeEach
  void open(ReplicatedKv store) {
    kv = store;
    users = kv.map("users/", Codec.utf8(), OLD);
    texts = kv.map("users/", Codec.utf8(), Codec.utf8());
  }

  private void store(String json) {
    texts.put("a", json.replace('\'', '"'));
  }

  private String stored() {
    return texts.getOrDefault("a", "").replace('"', '\'');
  }

  private Runnable inBody(Consumer<TransactionMap<String, User>> body) {
    return () ->
        kv.transact(tx -> {
          body.accept(users.in(tx));
          return null;
        });
  }

  private Runnable putAfter(Consumer<TransactionMap<String, User>> read) {
    return inBody(read.andThen(map -> map.put("a", MOVED)));
  }

  @Test
  void everyEditKeepsThem() {
    User oslo = new User("Oslo", null, null);
    Duration day = Duration.ofDays(1);
    List<Runnable> edits =
        List.of(
            () -> users.compute("a", (key, user) -> MOVED),
            () -> users.compute("a", (key, user) -> MOVED, day),
            () -> users.computeAsync("a", (key, user) -> MOVED).join(),
            () -> users.merge("a", MOVED, (user, given) -> given),
            () -> users.replace("a", oslo, MOVED),
            () -> users.replace("a", oslo, MOVED, day),
            () -> users.replaceAsync("a", oslo, MOVED).join(),
            () ->
                users.replaceIfVersion(
                    "a", Objects.requireNonNull(users.getEntry("a")).version(), MOVED),
            () -> users.asMap().replaceAll((key, user) -> MOVED),
            putAfter(map -> map.get("a")),
            putAfter(map -> map.getAll(List.of("a"))),
            putAfter(map -> map.entries().reverse().first()),
            putAfter(map -> assertThat(map.entries().stream()).hasSize(1)),
            putAfter(map -> users.get("a")),
            putAfter(map -> users.entries().first()));
    for (Runnable edit : edits) {
      store("{'city':'Oslo','points':1200}");
      edit.run();
      assertThat(stored()).as("%s", edits.indexOf(edit)).isEqualTo("{'city':'Rome','points':1200}");
    }
  }

  @Test
  void aReplacementAndARewriteDropThem() {
    for (Runnable replacement :
        List.<Runnable>of(
            () -> users.put("a", MOVED),
            () -> users.putAll(Map.of("a", MOVED)),
            users::rewriteAll,
            putAfter(map -> map.size()),
            putAfter(map -> map.compute("a", (key, user) -> null)))) {
      store("{'city':'Rome','fax':1}");
      replacement.run();
      assertThat(stored()).isEqualTo("{'city':'Rome'}");
    }
    store("{'city':[}");
    putAfter(map -> map.containsKey("a")).run();
    assertThat(stored()).as("a damaged value can be mended").isEqualTo("{'city':'Rome'}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          { 'x' : [1.50, {'y':'\\'}'}], 'city':'A' } | {'city':'B'} | {'city':'B','x':[1.50,{'y':'\\'}'}]}
          {'city':'A','x':1,'boss':{'city':'C'}} | {} | {'x':1}
          {'town':'A','x':1} | {'city':'B'} | {'city':'B','x':1}
          {'town':'A'} | {} | {}
          {'boss':{'city':'A','x':1}} | {'boss':{'city':'B'}} | {'boss':{'city':'B','x':1}}
          {'boss':{'city':'A','x':1}} | {'city':'B'} | {'city':'B'}
          {'team':[{'town':'A','x':1}]} | {'city':'B','team':[{'city':'A'}]} | {'city':'B','team':[{'town':'A','x':1}]}
          {'team':[{'city':'A','x':1},{'city':'B','x':2}]} | {'team':[{'city':'B'}]} | {'team':[{'city':'B','x':2}]}
          {'team':[{'city':'A','x':1}]} | {'team':[{'city':'B'},{'city':'A'}]} | {'team':[{'city':'B'},{'city':'A','x':1}]}
          {'team':[{'city':'A','x':1},{'city':'B'}]} | {'team':[{'city':'A'},{'city':'C'}]} | {'team':[{'city':'A','x':1},{'city':'C'}]}
          {'city':'A','x':null} | {'city':'B'} | {'city':'B','x':null}
          {'town':null,'boss':null,'x':null} | {'city':'B'} | {'city':'B','x':null}
          {'chief':{'town':'A','team':null},'staff':[{'city':'C'}]} | {'city':'B'} | {'city':'B'}
          {'team':[{'city':'A','boss':null}]} | {'team':[{'city':'B'}]} | {'team':[{'city':'B'}]}
          {'team':[{'x':1},{'town':'A'}]} | {'team':[{'city':'A'}]} | {'team':[{'town':'A'}]}
          {'team':[{'x':1}]} | {'team':[{'city':'B'},{}]} | {'team':[{'city':'B'},{'x':1}]}
          {'team':[{'x':1},{'x':1}]} | {'team':[{}]} | {'team':[{'x':1}]}
          {'team':[{'x':1},{'x':2}]} | {'team':[{},{'city':'B'},{}]} | {'team':[{'x':1},{'city':'B'},{'x':2}]}
          """)
  void eachStaysWithItsObject(String before, String edited, String after) throws Exception {
    store(before);
    User user = JSON.readValue(edited.replace('\'', '"'), User.class);
    users.compute("a", (key, old) -> user);
    assertThat(stored()).isEqualTo(after);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'chief':{'city':'A','x':1}} | {'city':'B','boss':{'city':'A'}}
          {'chief':{'city':'A'},'staff':[{'city':'C','x':1}]} | {'boss':{},'team':[{'city':'C'}]}
          {'team':[{'city':'A','x':1},{'city':'A','x':2}]} | {'team':[{'city':'A'}]}
          {'team':[{'city':'A','x':null},{'city':'A','x':2}]} | {'team':[{'city':'A'}]}
          {'team':[{'city':'A','x':null,'y':{'z':null}}]} | {'team':[{'city':'B'}]}
          """)
  void anEditIsRefusedIfTheirPlaceIsUncertain(String before, String edited) throws Exception {
    store(before);
    User user = JSON.readValue(edited.replace('\'', '"'), User.class);
    assertThatThrownBy(() -> users.compute("a", (key, old) -> user))
        .isInstanceOf(CodecException.class)
        .hasMessageContaining("rewriteAll()");
    assertThat(stored()).isEqualTo(before);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Card.class, name = "card"),
    @JsonSubTypes.Type(value = Bank.class, name = "bank")
  })
  interface Means {}

  record Card(int number) implements Means {}

  record Bank(@JsonAlias("owner") String holder) implements Means {}

  record Wallet(int cents, List<Means> means) {
    Wallet {
      means = means.stream().sorted(Comparator.comparing(Means::toString)).toList();
    }
  }

  private void editWallet(UnaryOperator<Wallet> edit) {
    Codec<Wallet> old =
        Codec.of(JSON::writeValueAsBytes, bytes -> JSON.readValue(bytes, Wallet.class));
    kv.map("users/", Codec.utf8(), old)
        .compute("a", (key, wallet) -> edit.apply(Objects.requireNonNull(wallet)));
  }

  @Test
  void aMemberIsKeptThatOnlyAnotherTypeInAReorderedListKnows() {
    String means = "[{'kind':'card','number':1,'holder':'Ann'},{'kind':'bank','holder':'Bo'}]";
    store("{'cents':1,'means':" + means + "}");

    editWallet(wallet -> new Wallet(2, wallet.means()));
    assertThat(stored()).isEqualTo("{'cents':2,'means':" + means + "}");

    editWallet(wallet -> new Wallet(3, List.of(new Card(1), new Card(0))));
    assertThat(stored())
        .isEqualTo(
            "{'cents':3,'means':[{'kind':'card','number':0},"
                + "{'kind':'card','number':1,'holder':'Ann'}]}");
  }

  @Test
  void aNameMayBeAnAliasInOneTypeAndUnknownInAnother() {
    store("{'cents':1,'holder':'Ann','means':[{'kind':'bank','owner':'Bo'}],'owner':'Cy'}");
    editWallet(wallet -> new Wallet(2, List.of()));
    assertThat(stored()).isEqualTo("{'cents':2,'means':[],'holder':'Ann','owner':'Cy'}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'team':[{'city':'A','x':null}]} | {'team':[{'city':'B'}]}
          {'team':[{'city':'A','boss':{'city':'A','x':null}}]} | {'team':[{'city':'B'}]}
          {'team':[{'city':'A'},{'city':'A','x':null}]} | {'team':[{'city':'A'}]}
          {'chief':{'city':'A','x':null}} | {'city':'B','boss':{'city':'A'}}
          """)
  void aNullRefusesNoEdit(String before, String edited) throws Exception {
    store(before);
    User user = JSON.readValue(edited.replace('\'', '"'), User.class);
    users.compute("a", (key, old) -> user);
    assertThat(stored()).isEqualTo(edited);
  }

  @Test
  void aChangeOfAListElementThatHasThemIsRefusedUntilTheyAreDropped() {
    store("{'team':[{'city':'Oslo','x':1}]}");
    Runnable edit = () -> users.compute("a", (key, old) -> new User(null, null, List.of(MOVED)));

    assertThatThrownBy(edit::run)
        .isInstanceOf(CodecException.class)
        .hasMessageContainingAll("users/a", "rewriteAll()");
    assertThat(stored()).isEqualTo("{'team':[{'city':'Oslo','x':1}]}");

    users.rewriteAll();
    edit.run();
    assertThat(stored()).isEqualTo("{'team':[{'city':'Rome'}]}");
  }
}
