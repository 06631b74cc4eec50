package dev.flotilla.system.docs;

import static dev.flotilla.system.docs.MarkdownPage.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Links to the manual lead to a file and a heading, wherever they are printed. */
final class LinksTest {
  private static final Pattern PATH = Pattern.compile("(?<![\\w/])docs/[\\w/-]+\\.md(#[\\w-]+)?");
  private static final Pattern TEXT_FILE =
      Pattern.compile(".*\\.(java|js|html|ya?ml|json|sh|service|cfg|txt|example|tpl)");

  @Test
  void everyLinkLeadsSomewhere() throws IOException {
    List<MarkdownPage> pages = new ArrayList<>(MarkdownPage.manual());
    for (Path file : filesIn(ROOT.resolve("examples"))) {
      if (file.toString().endsWith(".md")) {
        pages.add(MarkdownPage.read(file));
      }
    }
    List<String> broken = new ArrayList<>();
    int checked = 0;
    for (MarkdownPage page : pages) {
      Path file = page.file();
      for (MarkdownPage.Link link : page.links()) {
        if (link.path().contains("://")) {
          continue;
        }
        checked++;
        if (!exists(
            link.path().isEmpty() ? file : file.resolveSibling(link.path()), link.anchor())) {
          broken.add(ROOT.relativize(file) + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
    assertThat(checked).isGreaterThan(50);
  }

  /**
   * Covers the links in alerts, error messages, help, the dashboard and the comments of installed
   * files.
   */
  @Test
  void everyPageThatTheProductNamesExists() throws IOException {
    List<Path> files = new ArrayList<>(filesIn(ROOT.resolve("deploy")));
    try (Stream<Path> modules = Checkout.modules()) {
      for (Path sources : modules.map(module -> module.resolve("src/main")).toList()) {
        files.addAll(Files.exists(sources) ? filesIn(sources) : List.of());
      }
    }
    Set<String> named = new TreeSet<>();
    for (Path file : files) {
      if (TEXT_FILE.matcher(file.toString()).matches()) {
        named.addAll(pathsIn(file));
      }
    }
    assertThat(named).hasSizeGreaterThan(30).allMatch(LinksTest::exists);
  }

  @Test
  void theIndexNamesEveryPage() throws IOException {
    Path docs = ROOT.resolve("docs");
    List<Path> named =
        MarkdownPage.read(docs.resolve("README.md")).links().stream()
            .map(link -> docs.resolve(link.path()))
            .toList();
    assertThat(filesIn(docs))
        .filteredOn(file -> file.toString().endsWith(".md"))
        .filteredOn(file -> docs.relativize(file).getNameCount() == 2)
        .isNotEmpty()
        .isSubsetOf(named);
  }

  private static List<String> pathsIn(Path file) throws IOException {
    String text = Files.readString(file);
    return text.contains("docs/")
        ? PATH.matcher(text).results().map(MatchResult::group).toList()
        : List.of();
  }

  private static List<Path> filesIn(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(Files::isRegularFile).toList();
    }
  }

  private static boolean exists(String fromRoot) {
    String[] parts = (fromRoot + "#").split("#", -1);
    return exists(ROOT.resolve(parts[0]), parts[1]);
  }

  private static boolean exists(Path target, String anchor) {
    try {
      return Files.exists(target)
          && (anchor.isEmpty() || MarkdownPage.read(target).anchors().contains(anchor));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
