package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A page of the documentation: its headings' anchors, and its links. */
public record MarkdownPage(Path file, String text) {
  static final Path ROOT = Checkout.ROOT;

  private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} (.+)$");
  private static final Pattern LINK = Pattern.compile("\\]\\(([^)#]*)(?:#([^)]+))?\\)");

  /**
   * A Markdown link.
   *
   * @param path relative to the page's directory; empty for the page itself
   * @param anchor empty for a link to a whole file
   */
  public record Link(String path, String anchor) {}

  public static MarkdownPage read(Path file) throws IOException {
    return new MarkdownPage(file, Files.readString(file));
  }

  /** The README, the pages under docs/, and those for contributors. */
  static List<MarkdownPage> manual() throws IOException {
    List<MarkdownPage> pages = new ArrayList<>();
    for (Path folder : List.of(ROOT, ROOT.resolve("docs"))) {
      try (Stream<Path> files = Files.walk(folder, folder.equals(ROOT) ? 1 : 3)) {
        for (Path file : files.filter(path -> path.toString().endsWith(".md")).sorted().toList()) {
          pages.add(read(file));
        }
      }
    }
    return pages;
  }

  /**
   * Fails unless a page under docs/ has this text. {@code -Dflotilla.docs=write} writes it first.
   */
  static void assertGenerated(String name, String text) throws IOException {
    Path page = ROOT.resolve("docs").resolve(name);
    if ("write".equals(System.getProperty("flotilla.docs"))) {
      Files.writeString(page, text);
    }
    assertThat(page)
        .as("%s follows from the code; run this test with -Dflotilla.docs=write", name)
        .hasContent(text);
  }

  /** A row of a table. */
  static String row(String... cells) {
    return Stream.of(cells)
        .map(cell -> cell.strip().replaceAll("\\s+", " ").replace("|", "\\|"))
        .collect(Collectors.joining(" | ", "| ", " |"));
  }

  static String anchor(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9 _-]", "").replace(' ', '-');
  }

  String name() {
    return file.getFileName().toString();
  }

  /** Returns the text from the given heading up to the next one. */
  MarkdownPage section(String heading) {
    assertThat(text).contains("# " + heading + "\n");
    String rest = text.substring(text.indexOf("# " + heading + "\n"));
    return new MarkdownPage(file, rest.split("(?m)^##+ ", 2)[0]);
  }

  /** Returns the anchors that GitHub generates from the headings. */
  public Set<String> anchors() {
    return HEADING
        .matcher(text)
        .results()
        .map(heading -> anchor(heading.group(1)))
        .collect(Collectors.toSet());
  }

  public List<Link> links() {
    return LINK.matcher(text)
        .results()
        .map(link -> new Link(link.group(1), link.group(2) == null ? "" : link.group(2)))
        .toList();
  }
}
