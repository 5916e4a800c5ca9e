// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.assertSound;
import static io.kvorum.cli.TableService.bytes;
import static io.kvorum.cli.TableService.fill;
import static io.kvorum.cli.TableService.first;
import static io.kvorum.cli.TableService.rowKey;
import static io.kvorum.cli.TableService.rows;
import static io.kvorum.cli.TableService.second;
import static io.kvorum.cli.TableService.user;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvMap;
import io.kvorum.cli.TableService.Member;
import io.kvorum.cli.TableService.User;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.Reversal;
import io.kvorum.records.internal.tools.Schemas;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code kv undo} of tables whose service keeps running. */
@Tag("slow")
@Tag("gate")
@Timeout(300)
final class UndoRowsTest extends OneNodeFixture {

  private String undoToNow(String name) {
    return "undo --yes --prefix=" + name + "/ --timestamp=" + kv.readTimestamp();
  }

  private String untilNow() {
    return " --until=" + kv.readTimestamp();
  }

  @Test
  void rowsEndLikeTheKeysOfAMap() {
    for (int mode = 0; mode < 4; mode++) {
      String name = "like" + mode;
      Table<Long, User> table = first(kv, name);
      KvMap<Long, String> map = kv.map(name + "-map/", Codec.int64(), Codec.utf8());
      List<Long> moments = new ArrayList<>();
      for (int shift :
          List.of(0, 2, 4)) { // every sequence of three states, each absent or one of three values
        kv.transact(tx -> {
          for (long id = 0; id < 64; id++) {
            long state = (id >> shift) & 3;
            if (state == 0) {
              table.in(tx).remove(id);
              map.in(tx).remove(id);
            } else {
              table.in(tx).put(new User(id, id + "@" + state, "c" + state));
              map.in(tx).put(id, id + "@" + state);
            }
          }
          return null;
        });
        moments.add(kv.readTimestamp());
      }
      Table<Long, Member> running = second(kv, name);
      String undo =
          "undo --yes --json --timestamp="
              + moments.get(0)
              + (mode % 2 == 0 ? "" : " --until=" + moments.get(1))
              + (mode < 2 ? "" : " --overwrite")
              + " --prefix="
              + name;

      assertThat(run(0, undo + "/").out()).isEqualTo(run(0, undo + "-map/").out());
      assertThat(rows(table))
          .map(User::email)
          .isEqualTo(map.entries().map(KvEntry::getValue).stream().toList());
      running.insert(new Member(99, "", "", 1, "x"));
      assertSound(kv, name, running);
    }
  }

  @Test
  void doneMeansThatAllSpoiledRowsAreBack() {
    Table<Long, User> table = first(kv, "done");
    table.insert(user(0), Duration.ofHours(1));
    table.insert(user(1));
    Optional<Instant> expiry = table.expiryOf(0L);
    String undo = undoToNow("done");
    fill(kv, table, 2, id -> new User(id, id + "@", "WRONG"));
    undo += untilNow();
    table.put(new User(1, "new", "WRONG"));

    assertThat(run(0, undo).out())
        .contains("done row 0: city \"WRONG\" -> \"Oslo\"", "Partly done: 1 row was")
        .doesNotContain("Done", "index/");
    assertThat(run(0, undo + " --overwrite").out()).contains("Done: 1 row was");
    assertThat(kv.expiryOf(kv.scan(KeyRange.prefix(bytes("done/index/")), 1).get(0).key()))
        .isEqualTo(expiry);
  }

  @Test
  void uniqueValuesMayMoveInACircleOverManyCommits() {
    Table<Long, User> table = first(kv, "circle");
    fill(kv, table, 1100, TableService::user);
    String undo = undoToNow("circle");
    fill(kv, table, 1100, id -> new User(id, "free" + id, ""));
    fill(kv, table, 1100, id -> new User(id, (id + 1) % 1100 + "@", ""));

    run(0, undo + untilNow());

    assertThat(table.getBy("email", "0@")).isEqualTo(user(0));
    assertSound(kv, "circle", second(kv, "circle"));
  }

  @Test
  void oldRowsMustFitANewUniqueIndex() {
    Table<Long, User> plain = Table.builder("fit", User.class, "id", Long.class).open(kv);
    fill(kv, plain, 2, id -> new User(id, "same", ""));
    String undo = undoToNow("fit");
    plain.remove(1L);
    first(kv, "fit");

    assertThat(run(2, undo + " --overwrite").err()).contains("rows 0 and 1 in index email");
    assertThat(rows(plain)).hasSize(1);
  }

  @Test
  void duplicatesOfTheOldStateComeBackAndAreReported() {
    Table<Long, User> table = first(kv, "twins");
    table.insert(user(1));
    kv.put(rowKey("twins", 2), Json.bytes(Map.of("id", 2, "email", "1@", "city", "")));
    String undo = undoToNow("twins");
    kv.deletePrefix(bytes("twins/"));

    assertThat(run(0, undo).err()).contains("1 duplicate or damaged row;");
    assertThat(rows(table)).hasSize(2);
  }

  @Test
  void restartedAndOtherInstancesGoOnInATableThatWasCreatedAnew() {
    Table<Long, Member> survivor = second(kv, "anew");
    survivor.insert(new Member(1, "a", "Rome", 5, "x"));
    String undo = undoToNow("anew");
    kv.deletePrefix(bytes("anew/"));
    undo += untilNow();
    Table<Long, User> restarted = first(kv, "anew");
    restarted.insert(user(2));

    assertThat(run(0, undo).err()).contains("gets its index code back").doesNotContain("restart");

    restarted.put(user(1));
    survivor.insert(new Member(3, "c", "", 0, null));
    assertThat(survivor.getBy("code", "x")).isEqualTo(new Member(1, "1@", "Oslo", 5, "x"));
    assertSound(kv, "anew", survivor);
    assertThat(run(0, undo).out()).contains("Nothing was changed");
  }

  @Test
  void anIncompatibleTableNeedsOverwriteAndARestart() {
    record Other(long id, int email) {}
    first(kv, "other").insert(user(1));
    String undo = undoToNow("other");
    kv.deletePrefix(bytes("other/"));
    Table.builder("other", Other.class, "id", Long.class)
        .index("number", "email")
        .open(kv)
        .insert(new Other(2, 2));

    assertThat(run(2, undo).err()).contains("has changed", "--overwrite");
    assertThat(run(0, undo + " --overwrite").err())
        .contains("field email, index number", "must restart");

    assertThat(rows(first(kv, "other"))).containsExactly(user(1));
    assertSound(kv, "other", second(kv, "other"));
  }

  @Test
  void onlyOverwriteDeletesATableThatIsNewerThanTheMoment() {
    first(kv, "earlier");
    String undo = undoToNow("young");
    Table<Long, User> table = first(kv, "young");
    table.insert(user(1));
    assertThat(run(0, undo).out()).contains("Nothing was changed");
    run(0, undo + untilNow());
    table.insert(user(1));

    assertThat(run(0, undo + " --overwrite").err()).contains("is deleted", "must restart");
    assertThat(kv.scan(KeyRange.prefix(bytes("young/")), 1)).isEmpty();
  }

  @Test
  void mistakesInTheSchemaOrTheIndexesAreUndone() {
    Table<Long, Member> table = second(kv, "parts");
    table.insert(new Member(1, "a", "Rome", 5, "x"));
    for (Runnable mistake :
        List.<Runnable>of(
            () -> kv.deletePrefix(bytes("parts/index/")),
            () -> kv.delete(bytes("parts/schema")),
            () -> kv.put(bytes("parts/schema"), bytes("x")),
            () -> table.dropIndex("code"))) {
      String undo = undoToNow("parts");
      mistake.run();
      run(0, undo + untilNow());
      assertSound(kv, "parts", table);
    }
  }

  @Test
  void aSecondUndoStopsTheFirst() {
    Table<Long, User> table = first(kv, "two");
    table.insert(user(1));
    String undo = undoToNow("two");
    table.remove(1L);
    byte[] schema = kv.get(bytes("two/schema"));
    Reversal earlier =
        Schemas.of(kv).reversal("two", new Reversal.History(schema, false, null, schema), false);
    earlier.close();

    assertThat(run(0, undo).err()).contains("this one stops it");

    assertThatThrownBy(() ->
            kv.transact(tx -> {
              earlier.checkOwner(tx);
              return null;
            }))
        .hasMessageContaining("taken over");
    assertThatThrownBy(() -> earlier.open(defect -> {})).hasMessageContaining("taken over");
    assertThat(table.getBy("email", "1@")).isEqualTo(user(1));
  }

  @Test
  void jobsJoinAQueueThatWasOnlyOpenedAgain() {
    WorkQueue.builder("jobs", User.class).open(kv).enqueue(user(1));
    String undo = undoToNow("jobs");
    kv.deletePrefix(bytes("jobs/"));
    WorkQueue<User> restarted =
        WorkQueue.builder("jobs", User.class)
            .recurring("daily", Schedule.every(Duration.ofDays(1)), user(2))
            .open(kv);

    run(0, undo);

    assertThat(restarted.statistics().depth()).isOne();
  }

  @Test
  void aJobThatWasCancelledAfterTheMistakeComesBackOnlyWithOverwrite() {
    WorkQueue<User> queue = WorkQueue.builder("cancels", User.class).open(kv);
    String good = queue.enqueue(user(1));
    String undo = undoToNow("cancels");
    queue.enqueue(user(2));
    undo += untilNow();
    assertThat(queue.cancel(good)).isTrue();

    run(2, undo);
    assertThat(queue.find(good)).isEmpty();

    run(0, undo + " --overwrite");
    assertThat(queue.find(good)).isPresent();
  }

  @Test
  void aRecurringJobThatWasRemovedAfterTheMistakeStaysRemoved() {
    WorkQueue<User> queue = WorkQueue.builder("bills", User.class).open(kv);
    queue.putRecurring("daily", Schedule.every(Duration.ofDays(1)), user(1));
    String job = queue.enqueue(user(2));
    String undo = undoToNow("bills");
    assertThat(queue.cancel(job)).isTrue();
    undo += untilNow();
    assertThat(queue.removeRecurring("daily")).isTrue();

    run(0, undo);

    assertThat(queue.find(job)).isPresent();
    assertThat(queue.removeRecurring("daily")).isFalse();
  }

  @Test
  void aMistakeInRecurringJobsIsRevertedUpToUntil() {
    WorkQueue<User> queue = WorkQueue.builder("plans", User.class).open(kv);
    Schedule daily = Schedule.every(Duration.ofDays(1));
    queue.putRecurring("lost", daily, user(1));
    queue.putRecurring("ended", daily, user(2));
    String undo = undoToNow("plans");
    assertThat(queue.removeRecurring("lost")).isTrue();
    queue.putRecurring("wrong", daily, user(3));
    undo += untilNow();
    assertThat(queue.removeRecurring("ended")).isTrue();

    run(0, undo);

    assertThat(queue.removeRecurring("lost")).isTrue();
    assertThat(queue.removeRecurring("wrong")).isFalse();
    assertThat(queue.removeRecurring("ended")).isFalse();
  }

  @Test
  void aDeletedQueueComesBackThoughUntilLiesBeforeTheEndOfItsDelete() {
    WorkQueue<User> queue = WorkQueue.builder("halves", User.class).open(kv);
    String job = queue.enqueue(user(1));
    String undo = undoToNow("halves");
    kv.deletePrefix(bytes("halves/count/"));
    undo += untilNow();
    kv.deletePrefix(bytes("halves/job/"));

    run(0, undo);

    assertThat(queue.find(job)).isPresent();
  }

  @Test
  void aScriptConfirmsWithItsNextLine() {
    Table<Long, User> table = first(kv, "script");
    table.insert(user(1));
    String undo = undoToNow("script").replace(" --yes", "");
    table.remove(1L);

    Run run =
        Run.answering(
            String.join("\r\n", undo, "no", undo, undo, "yes", "tables get script 2"),
            () -> {},
            "shell",
            "--at=" + address);

    assertThat(run.out()).containsOnlyOnce("Done: 1 row was changed.");
    assertThat(
            Pattern.compile("kv: line (\\d)")
                .matcher(run.err())
                .results()
                .map(failed -> failed.group(1)))
        .containsExactly("1", "3", "6");
    assertThat(table.get(1L)).isEqualTo(user(1));
  }
}
