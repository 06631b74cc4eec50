package dev.flotilla.system.faults;

import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads what a node has printed and logged since this object was created. */
final class NodeLog {
  /** Matches a WARN or ERROR log line: time, level, thread, logger, message. */
  private static final Pattern TROUBLE =
      Pattern.compile("^\\S+ (?:WARN|ERROR) +\\[[^]]*] (\\S+) - (.*)$");

  private static final int MAX_CHARS = 230;

  private final ServerProcess node;
  private final Path log;
  private final int printedBefore;
  private final long logBefore;

  NodeLog(FaultedCluster cluster, int id) {
    this.node = cluster.node(id);
    this.log = cluster.directory().resolve("logs").resolve("n" + id + ".log");
    this.printedBefore = node.printed().length();
    this.logBefore = length();
  }

  private long length() {
    try {
      return Files.exists(log) ? Files.size(log) : 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String text() {
    byte[] bytes;
    try {
      bytes = Files.exists(log) ? Files.readAllBytes(log) : new byte[0];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    int from = logBefore > bytes.length ? 0 : (int) logBefore;
    return new String(bytes, from, bytes.length - from, StandardCharsets.UTF_8);
  }

  /**
   * Returns the first printed error, or else the first logged warning or error, or "" if there is
   * none.
   */
  String said() {
    String printed = node.printed();
    for (String line :
        printed.substring(Math.min(printedBefore, printed.length())).lines().toList()) {
      if (line.startsWith("error: ")) {
        return shortened(line);
      }
    }
    for (String line : text().lines().toList()) {
      Matcher trouble = TROUBLE.matcher(line);
      if (trouble.matches() && !trouble.group(1).contains("netty")) {
        return shortened(trouble.group(2));
      }
    }
    return "";
  }

  private static String shortened(String line) {
    return line.length() <= MAX_CHARS ? line : line.substring(0, MAX_CHARS) + " ...";
  }

  /** Returns the first match of the pattern in the log, if any. */
  Optional<String> tells(Pattern sign) {
    return sign.matcher(text()).results().map(MatchResult::group).findFirst();
  }

  /** Returns the recovery actions that the node has logged. */
  List<String> actions() {
    String text = text();
    Set<String> actions = new LinkedHashSet<>();
    addIfLogged(actions, text, "restored from the other copy", "copied the good copy");
    addIfLogged(actions, text, "is set aside in", "set its state aside");
    addIfLogged(
        actions,
        text,
        "snapshot .*deleted|snapshot is damaged and not used",
        "dropped the snapshot");
    addIfLogged(actions, text, "rejoins its group|groups \\[1] rejoin", "became a new replica");
    addIfLogged(actions, text, "g1: LEARNER in term", "learned until it was promoted");
    addIfLogged(actions, text, "installed|INSTALL", "took a snapshot of a peer");
    return actions.isEmpty() ? List.of("went on") : new ArrayList<>(actions);
  }

  private static void addIfLogged(Set<String> actions, String text, String sign, String action) {
    if (Pattern.compile(sign).matcher(text).find()) {
      actions.add(action);
    }
  }
}
