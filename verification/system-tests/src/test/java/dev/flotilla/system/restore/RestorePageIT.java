package dev.flotilla.system.restore;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Instant;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Runs the {@code sh} blocks of docs/operate/restore.md, and compares each {@code text} block with
 * the output of the command before it. Only the ports and the time of day are replaced.
 */
final class RestorePageIT extends PageShell {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```(sh|text)\n(.*?)^```$");
  private static final String PAGE_TIME = "2026-03-01T14:04:00Z";

  @Test
  void thePageWorksAsWritten() throws Exception {
    String printed = "";
    int compared = 0;
    for (MatchResult block :
        BLOCK
            .matcher(Files.readString(root.resolve("docs/operate/restore.md")))
            .results()
            .toList()) {
      if (block.group(1).equals("text")) {
        assertThat(printed).isEqualTo(block.group(2));
        compared++;
        continue;
      }
      for (String command : block.group(2).lines().toList()) {
        if (command.startsWith("flotilla delete")) {
          // On the page a minute passes between the writes, the chosen time and the mistake.
          replacements.put(PAGE_TIME, awaitCutAfter(Instant.now()).toString());
        } else if (command.startsWith("flotilla backup list")) {
          awaitCutAfter(Instant.now());
        }
        printed = run(command);
      }
    }
    assertThat(compared).isEqualTo(2);

    String again = "flotilla up --restore backups --data-dir before --base-port 28080";
    assertThat(run(again + " || echo $?")).contains("is not empty").endsWith("78\n");
    assertThat(run(again + " --fresh --to 2020-01-01T00:00Z || echo $?"))
        .contains("is before the archive");
    run("flotilla backup key create other.key");
    assertThat(run(again + " --fresh --key other.key || echo $?"))
        .containsPattern("error: .*key")
        .endsWith("1\n");
    assertThat(directory.resolve("before/n1/groups")).isNotEmptyDirectory();
  }
}
