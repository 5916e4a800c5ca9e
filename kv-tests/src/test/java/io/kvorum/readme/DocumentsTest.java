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

/**
 * Every relative link of the documents leads somewhere, the README leads to every page, and the
 * tests that the notes for maintainers name exist.
 */
class DocumentsTest {

  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern CODE = Pattern.compile("(?ms)^```.*?^```|`[^`\n]*`");
  private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+?) *$");
  private static final Pattern TEST =
      Pattern.compile(
          "(?:`|\\{@code[\\s*]+)([A-Z]\\w*(?:Test|Properties|Contract))((?:[.]\\w+)*)[`}]");
  private static final Pattern SUPERTYPE = Pattern.compile("class \\w+\\s+extends\\s+(\\w+)");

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

  @Test
  void everyTestThatTheNotesForMaintainersNameExists() throws IOException {
    List<Path> notes = new ArrayList<>(pages(ROOT));
    notes.removeIf(page ->
        page.startsWith(ROOT.resolve("docs")) && !page.startsWith(ROOT.resolve("docs/design")));
    notes.remove(ROOT.resolve("CHANGELOG.md"));
    notes.addAll(sources().get("package-info"));
    assertThat(notes)
        .contains(
            ROOT.resolve("docs/design/durability.md"),
            ROOT.resolve("kv-raft/README.md"),
            ROOT.resolve("samples/orders/README.md"));
    assertThat(missingTests(notes)).isEmpty();
  }

  @Test
  void aMissingTestIsFound() throws IOException {
    String text =
        """
        `DocumentsTest`, `DocumentsTest.aMissingTestIsFound`, `AbsentTest`, `Other.method`,
        `DocumentsTest.aMissingTest`, `DocumentsTest.assertThat`, `AbsentProperties.method`,
        {@code DocumentsTest}, {@code GoneTest}
        """;
    assertThat(missingTests(List.of(Files.writeString(folder.resolve("a.md"), text))))
        .containsExactly(
            "a.md: `AbsentTest`",
            "a.md: `DocumentsTest.aMissingTest`",
            "a.md: `DocumentsTest.assertThat`",
            "a.md: `AbsentProperties.method`",
            "a.md: {@code GoneTest}");
  }

  /** A page names a test as {@code SomeTest} or {@code SomeTest.method}, marked as code. */
  private List<String> missingTests(List<Path> pages) throws IOException {
    Map<String, List<Path>> sources = sources();
    List<String> missing = new ArrayList<>();
    for (Path page : pages) {
      Matcher named = TEST.matcher(Files.readString(page));
      while (named.find()) {
        boolean exists = sources.containsKey(named.group(1));
        for (String member : named.group(2).split("[.]", -1)) {
          exists &= member.isEmpty() || declares(sources, named.group(1), member);
        }
        if (!exists) {
          missing.add(name(page) + ": " + named.group());
        }
      }
    }
    return missing;
  }

  /** Whether a class or one that it extends has this test method or nested class. */
  private static boolean declares(Map<String, List<Path>> sources, String type, String member)
      throws IOException {
    Pattern declaration = Pattern.compile("\\b(void|boolean|class|>)\\s+" + member + "\\b");
    for (Path source : sources.getOrDefault(type, List.of())) {
      String text = Files.readString(source);
      Matcher supertype = SUPERTYPE.matcher(text);
      if (declaration.matcher(text).find()
          || (supertype.find()
              && !supertype.group(1).equals(type)
              && declares(sources, supertype.group(1), member))) {
        return true;
      }
    }
    return false;
  }

  /** The Java files of all modules and samples, by the names of their classes. */
  private static Map<String, List<Path>> sources() throws IOException {
    List<Path> folders =
        new ArrayList<>(List.of(ROOT.resolve("test-rules"), ROOT.resolve("samples")));
    try (Stream<Path> modules = Files.list(ROOT)) {
      modules.map(module -> module.resolve("src")).filter(Files::isDirectory).forEach(folders::add);
    }
    Map<String, List<Path>> sources = new HashMap<>();
    for (Path folder : folders) {
      try (Stream<Path> files = Files.walk(folder)) {
        for (Path file : files.filter(each -> each.toString().endsWith(".java")).toList()) {
          String name = file.getFileName().toString().replace(".java", "");
          sources.computeIfAbsent(name, first -> new ArrayList<>()).add(file);
        }
      }
    }
    return sources;
  }

  /** The pages at the root, below docs, and at the top of each module and sample. */
  private static List<Path> pages(Path root) throws IOException {
    try (Stream<Path> top = Files.walk(root, 2);
        Stream<Path> docs = Files.walk(root.resolve("docs"));
        Stream<Path> samples = Files.walk(root.resolve("samples"), 2)) {
      Stream<Path> modules = top.filter(file -> Files.exists(file.resolveSibling("pom.xml")));
      return Stream.of(modules, docs, samples)
          .flatMap(files -> files)
          .filter(file -> file.toString().endsWith(".md"))
          .toList();
    }
  }

  /** Many pages are called README.md, so a page of the project is named by its path. */
  private Path name(Path page) {
    return page.startsWith(folder) ? folder.relativize(page) : ROOT.relativize(page);
  }

  private List<String> brokenLinks(List<Path> pages) throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      for (String link : links(page)) {
        Path target = target(page, link);
        int hash = link.indexOf('#');
        if (!Files.exists(target)
            || (hash >= 0 && !anchors(target).contains(link.substring(hash + 1)))) {
          broken.add(name(page) + ": " + link);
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
