package dev.flotilla.system.docs;

import java.io.IOException;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The manual's page on sites. Each cluster file on the page starts with a comment that gives its
 * name.
 */
record SitesPage(MarkdownPage page) {
  private static final Pattern FILE = Pattern.compile("(?ms)^```yaml\n# (\\S+)\n(.*?)^```$");

  static SitesPage read() throws IOException {
    return new SitesPage(MarkdownPage.read(MarkdownPage.ROOT.resolve("docs/operate/sites.md")));
  }

  /** The text of each file, by its name. */
  Map<String, String> files() {
    return FILE.matcher(page.text())
        .results()
        .collect(Collectors.toMap(file -> file.group(1), file -> file.group(2)));
  }
}
