package dev.flotilla.backup.format;

import dev.flotilla.proto.archive.v1.ArchivedCut;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parsed object name of an archived log segment, which holds cuts and all groups' log entries.
 *
 * @param first the first sequence number that the segment covers in its chain
 * @param last the last such number, which differs from {@code first} only if several segments were
 *     merged into this one
 * @param firstCutMillis the timestamp of the segment's first cut, or 0 if it has none
 */
public record SegmentName(
    String generation,
    String chain,
    long first,
    long last,
    long firstCutMillis,
    long lastCutMillis) {

  private static final Pattern NAME =
      Pattern.compile(
          "(%s)/log/(%s)/([0-9]{12})-([0-9]{12})(?:-([0-9]{1,18})-([0-9]{1,18}))?"
              .formatted(ObjectNames.GENERATION, ObjectNames.BACKUP_ID));

  /** Returns the name of a segment that contains the given cuts. */
  public static SegmentName of(
      String generation, String chain, long first, long last, List<ArchivedCut> cuts) {
    return new SegmentName(
        generation,
        chain,
        first,
        last,
        cuts.isEmpty() ? 0 : cuts.getFirst().getMillis(),
        cuts.isEmpty() ? 0 : cuts.getLast().getMillis());
  }

  /** Parses an object name, or returns empty if the object is not a segment. */
  public static Optional<SegmentName> parse(String object) {
    Matcher name = NAME.matcher(object);
    if (!name.matches()) {
      return Optional.empty();
    }
    boolean cuts = name.group(5) != null;
    return Optional.of(
        new SegmentName(
            name.group(1).intern(), // a listing may have a million names
            name.group(2).intern(),
            Long.parseLong(name.group(3)),
            Long.parseLong(name.group(4)),
            cuts ? Long.parseLong(name.group(5)) : 0,
            cuts ? Long.parseLong(name.group(6)) : 0));
  }

  /** Returns a wildcard name for messages, when only one sequence number is known. */
  public static String describe(String generation, String chain, long sequence) {
    return String.format(Locale.ROOT, "%s%s/%012d-*", ObjectNames.log(generation), chain, sequence);
  }

  public boolean hasCuts() {
    return lastCutMillis > 0;
  }

  public String objectName() {
    return String.format(
        Locale.ROOT,
        "%s%s/%012d-%012d%s",
        ObjectNames.log(generation),
        chain,
        first,
        last,
        hasCuts() ? "-" + firstCutMillis + "-" + lastCutMillis : "");
  }
}
