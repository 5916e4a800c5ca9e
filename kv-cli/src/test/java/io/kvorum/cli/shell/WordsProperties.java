// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.cli.entries.InvalidInputException;
import java.util.List;
import java.util.stream.Collectors;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.constraints.StringLength;

/** A line gives the words that were meant, or is refused. */
class WordsProperties {

  @Property
  void quotedWordsComeBack(
      @ForAll @Size(max = 4)
          List<@Chars({'a', ' ', '\t', '\\', '"', '-', '='}) @StringLength(max = 5) String> words) {
    String line = words.stream().map(word -> "'" + word + "'").collect(Collectors.joining(" \t"));
    assertThat(Words.of(line)).isEqualTo(words);
  }

  @Property
  void onlyQuotesAndGapsAreEverRemoved(
      @ForAll @Chars({'a', ' ', '\\', '"', '\''}) @StringLength(max = 12) String line) {
    try {
      assertThat(String.join("", Words.of(line)).replaceAll("[ \"']", ""))
          .isEqualTo(line.replaceAll("[ \"']", ""));
    } catch (InvalidInputException e) {
      assertThat(line).containsAnyOf("\"", "'");
    }
  }

  @Example
  void quotesWithinAWordAndBackslashesStay() {
    assertThat(Words.of("put {\"a\":\"b c\"} it's"))
        .containsExactly("put", "{\"a\":\"b c\"}", "it's");
    assertThat(Words.of("put \"C:\\my dir\\\" \"\"")).containsExactly("put", "C:\\my dir\\", "");
    assertThat(Words.of("scan --prefix='a b'")).containsExactly("scan", "--prefix=a b");
  }

  @Example
  void quotesThatDoNotPairUpAreRefused() {
    for (String line :
        List.of("put k \"{\\\"a\\\":1}\"", "put k \"open end", "put \"a\\\" b\"", "put it's v")) {
      assertThatThrownBy(() -> Words.of(line)).as(line).isInstanceOf(InvalidInputException.class);
    }
  }
}
