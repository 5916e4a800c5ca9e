// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An older copy of a directory is known by what others have seen of the replica. */
class PeerIncarnationsTest {

  private static final Incarnation FIRST = new Incarnation(1_000, 1, 11);
  private static final Incarnation SECOND = new Incarnation(1_000, 2, 22);
  private static final Incarnation SECOND_OF_A_COPY = new Incarnation(1_000, 2, 33);
  private static final Incarnation THIRD = new Incarnation(1_000, 3, 44);
  private static final Incarnation OF_A_LATER_DIRECTORY = new Incarnation(2_000, 1, 55);

  @TempDir Path folder;

  private boolean isOutdated(Incarnation start, Incarnation... earlier) throws IOException {
    return PeerIncarnations.open(folder)
        .meet("n2", start, List.of(earlier), true, "host:1", "host:1"); // what was seen is durable
  }

  @Test
  void laterStartsAreWelcomeAndOlderCopiesAreNot() throws IOException {
    assertThat(isOutdated(FIRST)).isFalse();
    assertThat(isOutdated(SECOND)).isFalse();
    assertThat(isOutdated(SECOND)).isFalse(); // it greets again
    assertThat(isOutdated(SECOND_OF_A_COPY)).isTrue();
    assertThat(isOutdated(FIRST)).isTrue();
    assertThat(isOutdated(THIRD)).isFalse();
    assertThat(isOutdated(OF_A_LATER_DIRECTORY)).isFalse();
    assertThat(isOutdated(THIRD)).isTrue();
  }

  @Test
  void aCopyThatIsStartedOftenDoesNotOvertakeTheOriginal() throws IOException {
    assertThat(isOutdated(SECOND, FIRST)).isFalse();

    assertThat(isOutdated(new Incarnation(1_000, 3, 66), SECOND_OF_A_COPY, FIRST)).isTrue();
    assertThat(isOutdated(THIRD, SECOND, FIRST)).isFalse();
  }

  @Test
  void oneThatKnowsThatItForgotIsAlwaysWelcome() throws IOException {
    PeerIncarnations known = PeerIncarnations.open(folder);
    assertThat(known.meet("n2", THIRD, List.of(), true, "host:1", "host:1")).isFalse();
    assertThat(known.meet("n2", FIRST, List.of(), false, "host:1", "host:1")).isFalse();
    assertThat(known.meet("n2", FIRST, List.of(), true, "host:1", "host:1"))
        .isFalse(); // it has caught up
    assertThat(known.meet("n3", FIRST, List.of(), true, "host:1", "host:1")).isFalse();
  }

  /** It may have moved before this replica has met it, and the log still names the old address. */
  @Test
  void oneIsFollowedThatIsNotWhereTheGroupHasIt() throws IOException {
    PeerIncarnations known = PeerIncarnations.open(folder);
    assertThat(known.meet("n2", FIRST, List.of(), true, "host:2", "host:1")).isFalse();
    assertThat(known.meet("n3", FIRST, List.of(), true, "host:3", "host:3")).isFalse();
    assertThat(known.meet("n4", FIRST, List.of(), true, "host:4", null)).isFalse();
    assertThat(PeerIncarnations.open(folder).moved()).isEqualTo(Map.of("n2", "host:2"));
  }

  @Test
  void aDamagedFileIsNamed() throws IOException {
    Files.writeString(folder.resolve(PeerIncarnations.FILE), "n2 1000/x/1 host:1\n");
    assertThatThrownBy(() -> PeerIncarnations.open(folder))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("PEERS is damaged");
  }
}
