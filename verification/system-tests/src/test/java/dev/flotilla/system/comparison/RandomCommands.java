package dev.flotilla.system.comparison;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;

/** Draws commands from the lines of {@code comparison/redis-commands.txt}. */
final class RandomCommands {
  private static final Set<String> BLOCKING =
      Set.of(
          "BLPOP",
          "BRPOP",
          "BLMPOP",
          "BLMOVE",
          "BRPOPLPUSH",
          "BZPOPMIN",
          "BZPOPMAX",
          "BZMPOP",
          "XREAD",
          "XREADGROUP");
  static final List<String> SCRIPTS =
      List.of(
          "return redis.call(unpack(ARGV))",
          "return redis.pcall(unpack(ARGV))",
          "redis.setresp(3) return redis.call(unpack(ARGV))");

  /** The section of commands that Redis 7.0 does not support. */
  static final String VALKEY = "valkey";

  private record Line(String section, boolean exact, boolean rare, List<String> tokens) {}

  private static final List<Line> LINES = readLines();

  private final SplittableRandom random;
  private final RandomOperands operands;
  private final boolean large;
  private final List<Line> lines;

  /** Creates a generator that draws from the given sections of the file. */
  RandomCommands(long seed, boolean large, List<String> sections) {
    this.random = new SplittableRandom(seed);
    this.operands = new RandomOperands(random, large);
    this.large = large;
    this.lines = LINES.stream().filter(line -> sections.contains(line.section)).toList();
  }

  static List<String> sections() {
    return LINES.stream()
        .map(Line::section)
        .filter(name -> !name.startsWith(VALKEY) && !name.startsWith("redis8"))
        .distinct()
        .toList();
  }

  /**
   * Returns the commands added after Redis 7.2, which {@link LaterCommandsComparisonTest} compares.
   */
  static List<String> laterCommands() {
    return List.of(
        "delex",
        "delifeq",
        "digest",
        "msetex",
        "xdelex",
        "xackdel",
        "hexpire",
        "hpexpire",
        "hexpireat",
        "hpexpireat",
        "httl",
        "hpttl",
        "hexpiretime",
        "hpexpiretime",
        "hpersist",
        "hgetex",
        "hsetex",
        "hgetdel");
  }

  private static List<Line> readLines() {
    List<Line> lines = new ArrayList<>();
    String section = "";
    try (InputStream in =
        RandomCommands.class.getResourceAsStream("/comparison/redis-commands.txt")) {
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        if (line.startsWith(":")) {
          section = line.substring(1);
        } else if (!line.isBlank() && !line.startsWith("#")) {
          String[] tokens =
              line.replaceFirst("^[=!]", "")
                  .replaceAll("[\\[\\](){}|;]", " $0 ")
                  .trim()
                  .split(" +");
          lines.add(new Line(section, line.startsWith("="), line.startsWith("!"), List.of(tokens)));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return lines;
  }

  /**
   * Returns a random pipeline: often one command, otherwise up to 40 steps that include MULTI
   * blocks and scripts.
   */
  List<List<String>> pipeline() {
    List<List<String>> commands = new ArrayList<>();
    for (int steps = random.nextInt(3) == 0 ? 1 : random.nextInt(1, large ? 12 : 40);
        steps > 0;
        steps--) {
      Line line = line();
      if (line.tokens.contains(";")) {
        commands.addAll(sequence(line));
      } else if (random.nextInt(12) > 0) {
        commands.add(inScriptNowAndThen(line, command(line, false)));
      } else {
        commands.add(List.of("MULTI"));
        for (int i = random.nextInt(5); i > 0; i--, line = line()) {
          // Commands that list keys are refused in a MULTI, as they are not atomic.
          if (!line.tokens.contains(";") && !line.section.equals("server")) {
            commands.add(inScriptNowAndThen(line, command(line, true)));
          }
        }
        commands.add(List.of(random.nextInt(10) == 0 ? "DISCARD" : "EXEC"));
      }
    }
    return commands;
  }

  private Line line() {
    Line line;
    do {
      line = lines.get(random.nextInt(lines.size()));
    } while (large && line.rare && random.nextInt(12) > 0);
    return line;
  }

  private List<List<String>> sequence(Line line) {
    List<List<String>> commands = new ArrayList<>(List.of(new ArrayList<>()));
    for (String word : expand(line.tokens)) {
      if (word.equals(";")) {
        commands.add(new ArrayList<>());
      } else {
        commands.getLast().add(word);
      }
    }
    return commands;
  }

  private List<String> inScriptNowAndThen(Line line, List<String> command) {
    if (line.section.matches("server|function") || random.nextInt(8) > 0) {
      return command;
    }
    List<String> eval = new ArrayList<>(command);
    // Redis treats PFCOUNT as a write.
    boolean readOnly = random.nextInt(5) == 0 && !command.getFirst().equalsIgnoreCase("PFCOUNT");
    String name = readOnly ? "EVAL_RO" : "EVAL";
    eval.addAll(0, List.of(name, SCRIPTS.get(random.nextInt(SCRIPTS.size())), "0"));
    return eval;
  }

  /**
   * Returns the inner command if the command runs one of {@link #SCRIPTS}, or else the command
   * itself.
   */
  static List<String> unwrapped(List<String> command) {
    return command.size() > 3 && SCRIPTS.contains(command.get(1))
        ? command.subList(3, command.size())
        : command;
  }

  private List<String> command(Line line, boolean inMulti) {
    List<String> words;
    do {
      words = expand(line.tokens);
    } while (!isComparable(words));
    // A blocking command with a corrupted timeout could block forever.
    if (line.exact || random.nextInt(6) > 0 || (BLOCKING.contains(words.getFirst()) && !inMulti)) {
      return words;
    }
    List<String> spoiled = spoil(line, new ArrayList<>(words));
    return isComparable(spoiled) ? spoiled : words;
  }

  private List<String> spoil(Line line, List<String> words) {
    int at = random.nextInt(words.size()) + 1;
    List<String> other = expand(line.tokens);
    String word =
        random.nextInt(3) == 0
            ? other.get(random.nextInt(other.size()))
            : operands.draw("odd").getFirst();
    switch (at == words.size() ? 0 : random.nextInt(7)) {
      case 0 -> words.add(at, word);
      case 1 -> words.remove(at);
      case 2 -> words.subList(at, words.size()).clear();
      case 3 ->
          words.replaceAll(each -> each.matches("[A-Z_]+") ? each.toLowerCase(Locale.ROOT) : each);
      default -> words.set(at, word);
    }
    return words;
  }

  /**
   * Returns false if the reply would depend on timing, exhaust Redis's resources, or differ by
   * design.
   */
  private static boolean isComparable(List<String> words) {
    String name = words.getFirst().toUpperCase(Locale.ROOT);
    String line = String.join("\n", words).toUpperCase(Locale.ROOT) + "\n";
    if (name.equals("SET") && line.matches("(?s).*\nIFD?(EQ|NE)\n.*\n[NX]X\n.*")) {
      return false; // Redis refuses NX or XX before a comparison, but overlooks them after one
    }
    if (name.matches("SET|H?GETEX|[HM]SETEX")) {
      return !line.matches("(?s).*\n[EP]X\n[1-9][0-9]{0,4}\n.*");
    }
    if (name.matches("P?SETEX|H?P?EXPIRE")) {
      boolean compares = line.contains("\nGT\n") || line.contains("\nLT\n");
      return words.size() < 3
          || !words.get(2).matches(compares ? "4294967296|[1-9][0-9]{0,4}" : "[1-9][0-9]{0,4}");
    }
    if (name.equals("XREADGROUP")) {
      // Without COUNT, Flotilla returns only part of a long backlog.
      return line.matches("(?s).*\nCOUNT\n[1-9][0-9]{0,3}\n.*");
    }
    if (name.matches("XCLAIM|XAUTOCLAIM|XPENDING")) {
      // Index 4 may be min-idle-time, which depends on timing. XAUTOCLAIM allocates memory for its
      // COUNT.
      return (words.size() < 5 || !words.get(4).matches("[1-9][0-9]{0,4}"))
          && !line.contains("\nCOUNT\n4294967296\n");
    }
    if (name.equals("FUNCTION") && line.contains("\r")) {
      return false; // Redis copies the line end into its error, which then counts as two replies
    }
    if (name.equals("SCAN")) {
      // Flotilla rejects a cursor that it has not issued.
      return words.size() < 2 || !words.get(1).matches(" *[-+]?0*[1-9][0-9]*");
    }
    // Redis's overflow check itself overflows when a field is set to a value near Long.MIN_VALUE.
    if (name.equals("BITFIELD")
        && line.matches("(?s).*\nSAT\n(.*\n)?SET\nI[^\n]*\n[^\n]*\n-[0-9]{19}\n.*")) {
      return false;
    }
    if (name.matches("SETRANGE|SETBIT|BITFIELD")) {
      return words.stream().skip(2).noneMatch(word -> word.matches("[0-9]{5,10}(?<!4294967296)"));
    }
    return !name.matches("[SZH]RAND.*")
        || words.stream().noneMatch(word -> word.matches("-[0-9]{5,}"));
  }

  private List<String> expand(List<String> tokens) {
    List<String> words = new ArrayList<>();
    for (int i = 0; i < tokens.size(); i++) {
      String token = tokens.get(i);
      if (token.startsWith("<")) {
        words.addAll(operands.draw(token.substring(1, token.length() - 1)));
      } else if (!"[({".contains(token)) {
        words.add(token);
      } else {
        List<List<String>> choices = new ArrayList<>();
        i = readChoices(tokens, i + 1, choices);
        int times =
            token.equals("(") ? 1 : token.equals("[") ? random.nextInt(2) : random.nextInt(1, 5);
        for (; times > 0; times--) {
          words.addAll(expand(choices.get(random.nextInt(choices.size()))));
        }
      }
    }
    return words;
  }

  /**
   * Splits a bracket's tokens at each top-level "|", and returns the index of the closing bracket.
   */
  private static int readChoices(List<String> tokens, int start, List<List<String>> choices) {
    int from = start;
    int depth = 0;
    for (int i = start; ; i++) {
      String token = tokens.get(i);
      depth += "[({".contains(token) ? 1 : "])}".contains(token) ? -1 : 0;
      if (depth < 0 || (depth == 0 && token.equals("|"))) {
        choices.add(tokens.subList(from, i));
        from = i + 1;
      }
      if (depth < 0) {
        return i;
      }
    }
  }
}
