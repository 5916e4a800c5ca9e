// SPDX-License-Identifier: Apache-2.0
package io.kvorum.readme;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every relative link of the documents leads somewhere, and the README leads to every page. */
class DocumentsTest {

  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern CODE = Pattern.compile("(?ms)^```.*?^```|`[^`\n]*`");
  private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+?) *$");

  @TempDir Path folder;

  @Test
  void everyLinkLeadsSomewhere() throws IOException {
    List<Path> pages = pages(ROOT);
    assertThat(pages).hasSizeGreaterThan(10);
    assertThat(brokenLinks(pages)).isEmpty();
  }

  @Test
  void theReadmeLeadsToEveryPage() throws IOException {
    Set<Path> reached = new HashSet<>();
    Deque<Path> next = new ArrayDeque<>(List.of(ROOT.resolve("README.md")));
    while (!next.isEmpty()) {
      Path page = next.pop();
      if (page.toString().endsWith(".md") && Files.exists(page) && reached.add(page)) {
        for (String link : links(page)) {
          next.push(target(page, link));
        }
      }
    }
    assertThat(reached).containsAll(pages(ROOT));
  }

  /** The version stands in pom.xml. The pages only quote it. */
  @Test
  void everyDependencyOnKvorumNamesTheVersionOfTheBuild() throws IOException {
    Pattern dependency =
        Pattern.compile(">io[.]kvorum</groupId>\\s*<artifactId>\\S+\\s*<version>([^<]+)<");
    Set<String> quoted = new HashSet<>();
    for (Path page : pages(ROOT)) {
      dependency.matcher(Files.readString(page)).results().forEach(one -> quoted.add(one.group(1)));
    }
    assertThat(quoted).hasSize(1);
    assertThat(Files.readString(ROOT.resolve("pom.xml")))
        .contains("<revision>" + quoted.iterator().next() + "</revision>");
  }

  @Test
  void aBrokenLinkIsFound() throws IOException {
    Path page = Files.writeString(folder.resolve("a.md"), "# One `two`, three\n\n## One\n## One\n");
    String text =
        """
        [page](a.md) [heading](a.md#one-two-three) [the second one](a.md#one-1) [web](https://x.y)
        [no page](b.md) [no heading](a.md#two) [none here](#here) `[code](no.md)`
        """;
    Path links = Files.writeString(folder.resolve("links.md"), text);
    assertThat(brokenLinks(List.of(page, links)))
        .containsExactly("links.md: b.md", "links.md: a.md#two", "links.md: #here");
  }

  /** The pages at the root and below docs. */
  private static List<Path> pages(Path root) throws IOException {
    try (Stream<Path> top = Files.list(root);
        Stream<Path> docs = Files.walk(root.resolve("docs"))) {
      return Stream.concat(top, docs).filter(file -> file.toString().endsWith(".md")).toList();
    }
  }

  private static List<String> brokenLinks(List<Path> pages) throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      for (String link : links(page)) {
        Path target = target(page, link);
        int hash = link.indexOf('#');
        if (!Files.exists(target)
            || (hash >= 0 && !anchors(target).contains(link.substring(hash + 1)))) {
          broken.add(page.getFileName() + ": " + link);
        }
      }
    }
    return broken;
  }

  /** The relative links of a page, those in code left out. */
  private static List<String> links(Path page) throws IOException {
    Matcher matcher = LINK.matcher(CODE.matcher(Files.readString(page)).replaceAll("code"));
    return matcher
        .results()
        .map(found -> found.group(1))
        .filter(link -> !link.matches("[a-z]+:.*"))
        .toList();
  }

  private static Path target(Path page, String link) {
    String file = link.replaceFirst("#.*", "");
    return file.isEmpty() ? page : page.resolveSibling(file).normalize();
  }

  /** What GitHub makes of the headings. */
  private static Set<String> anchors(Path page) throws IOException {
    Set<String> anchors = new HashSet<>();
    Map<String, Integer> seen = new HashMap<>();
    String text = Files.readString(page).replaceAll("(?ms)^```.*?^```", "");
    Matcher matcher = HEADING.matcher(text);
    while (matcher.find()) {
      String anchor =
          matcher
              .group(1)
              .toLowerCase(Locale.ROOT)
              .replaceAll("[^\\p{L}\\p{N} _-]", "")
              .replace(' ', '-');
      int before = seen.merge(anchor, 1, Integer::sum) - 1;
      anchors.add(before == 0 ? anchor : anchor + "-" + before);
    }
    return anchors;
  }
}
