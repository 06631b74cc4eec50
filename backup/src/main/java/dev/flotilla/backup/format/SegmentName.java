package dev.flotilla.backup.format;

import dev.flotilla.proto.archive.v1.ArchivedCut;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a log segment.
 *
 * @param first the sequence number of its first round
 * @param firstCutMillis the label of its first cut; 0 = it has no cut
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

  /** The name of a segment with these cuts. */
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

  /** Empty when the object is no segment. */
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

  /** How messages name a segment of which only one round is known. */
  public static String describe(String generation, String chain, long sequence) {
    return String.format(Locale.ROOT, "%s%s/%012d-*", ObjectNames.log(generation), chain, sequence);
  }

  public boolean hasCuts() {
    return lastCutMillis > 0;
  }

  public String object() {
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
