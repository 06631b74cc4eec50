package dev.flotilla.system.faults;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A Markdown report of how a node handled each kind of file corruption. */
final class DamageTable {
  private static final Path FILE = Path.of("target", "damage-table.md");

  /**
   * The result for one kind of corruption.
   *
   * @param files the number of damaged files
   * @param said the node's message, or empty if there was none
   * @param recovery the time from the node's start until it was a caught-up voter
   * @param hash the log index, followed by the state hash on which all replicas agreed at the end
   */
  record Line(String damage, int files, String said, String did, Duration recovery, String hash) {}

  private final List<String> rows = new ArrayList<>();
  private boolean good = true;

  synchronized void add(Line line) {
    rows.add(
        row(
            line.damage() + (line.files() > 1 ? " (" + line.files() + " files)" : ""),
            line.said().isEmpty() ? "nothing" : "\"" + line.said() + "\"",
            line.did(),
            line.recovery().toMillis() + " ms",
            "yes, at " + line.hash()));
  }

  synchronized void broken(String damage, Throwable why) {
    good = false;
    rows.add(row(damage, String.valueOf(why.getMessage()), "FAILED", "", ""));
  }

  synchronized boolean isGood() {
    return good;
  }

  private static String row(String... cells) {
    StringBuilder row = new StringBuilder("|");
    for (String cell : cells) {
      row.append(' ').append(cell.replace("\n", " ").replace("|", "\\|")).append(" |");
    }
    return row.append('\n').toString();
  }

  /** Prints the table and keeps it beside the other reports of the build. */
  synchronized void publish() throws IOException {
    String text =
        row("damaged", "the node said", "and did", "voter again after", "hashes equal afterwards")
            + "| --- | --- | --- | --- | --- |\n"
            + String.join("", rows);
    Files.createDirectories(FILE.getParent());
    Files.writeString(FILE, text);
    System.out.println(text);
  }
}
