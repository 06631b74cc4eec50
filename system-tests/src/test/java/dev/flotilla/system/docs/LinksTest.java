package dev.flotilla.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Links between the README and the pages under docs/ lead to a file and a heading. */
final class LinksTest {
  @Test
  void everyLinkLeadsSomewhere() throws IOException {
    List<String> broken = new ArrayList<>();
    int checked = 0;
    for (MarkdownPage page : MarkdownPage.manual()) {
      Path file = page.file();
      for (MarkdownPage.Link link : page.links()) {
        if (link.path().contains("://")) {
          continue;
        }
        checked++;
        Path target = link.path().isEmpty() ? file : file.resolveSibling(link.path());
        if (!Files.exists(target)
            || !link.anchor().isEmpty()
                && !MarkdownPage.read(target).anchors().contains(link.anchor())) {
          broken.add(page.name() + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
    assertThat(checked).isGreaterThan(50);
  }
}
