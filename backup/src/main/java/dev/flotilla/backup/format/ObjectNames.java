package dev.flotilla.backup.format;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;

/** The names of a target's objects, apart from {@link SegmentName}. */
public final class ObjectNames {
  public static final Pattern GENERATION = Pattern.compile("[0-9a-f]{16}");
  public static final Pattern BACKUP_ID = Pattern.compile("[0-9]{8}-[0-9]{6}-[0-9]{3}");
  public static final Pattern HASH = Pattern.compile("[0-9a-f]{64}");
  public static final Pattern INVENTORY_NUMBER = Pattern.compile("[0-9]{12}");

  private static final DateTimeFormatter ID =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss-SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  private ObjectNames() {}

  /** The folder of the generation with this number in the cluster's record of backups. */
  public static String generation(long number) {
    return HexFormat.of().toHexDigits(number);
  }

  /** The id of the backup whose cut has this label. Ids sort by time. */
  public static String backupId(long millis) {
    return ID.format(Instant.ofEpochMilli(millis));
  }

  /** The time in a backup's id or a chain's name. */
  public static long millisOf(String id) {
    return Instant.from(ID.parse(id)).toEpochMilli();
  }

  public static String inventory(String generation) {
    return generation + "/inventory";
  }

  public static String inventory(String generation, long number) {
    return String.format(Locale.ROOT, "%s%012d", inventories(generation), number);
  }

  public static String inventories(String generation) {
    return generation + "/inventories/";
  }

  static boolean isMarker(String object) {
    return object.endsWith(inventory(""));
  }

  public static String backups(String generation) {
    return generation + "/backups/";
  }

  public static String objects(String generation) {
    return generation + "/objects/";
  }

  public static String started(String generation) {
    return generation + "/started/";
  }

  public static String log(String generation) {
    return generation + "/log/";
  }
}
