package dev.flotilla.backup.format;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Builds the names of the objects in backup storage, except for {@link SegmentName}s. Each
 * generation has a directory with an inventory, manifests, data objects and the archived log.
 */
public final class ObjectNames {
  public static final Pattern GENERATION = Pattern.compile("[0-9a-f]{16}");
  public static final Pattern BACKUP_ID = Pattern.compile("[0-9]{8}-[0-9]{6}-[0-9]{3}");
  public static final Pattern HASH = Pattern.compile("[0-9a-f]{64}");
  public static final Pattern INVENTORY_NUMBER = Pattern.compile("[0-9]{12}");

  private static final DateTimeFormatter ID_FORMAT =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss-SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  private ObjectNames() {}

  /** Returns the directory name of the generation with the given id. */
  public static String generation(long number) {
    return HexFormat.of().toHexDigits(number);
  }

  /** Returns the id of the backup with the given timestamp. Ids sort by time. */
  public static String backupId(long millis) {
    return ID_FORMAT.format(Instant.ofEpochMilli(millis));
  }

  /** Returns the timestamp in a backup's id, or in a log directory's name of the same format. */
  public static long millisOf(String id) {
    return Instant.from(ID_FORMAT.parse(id)).toEpochMilli();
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

  /** Returns whether the name is that of the unnumbered inventory, which may be only a marker. */
  static boolean isMarker(String object) {
    return object.endsWith(inventory(""));
  }

  public static String backups(String generation) {
    return generation + "/backups/";
  }

  public static String objects(String generation) {
    return generation + "/objects/";
  }

  /** Returns the prefix of the empty objects that mark backups in progress. */
  public static String startMarkers(String generation) {
    return generation + "/started/";
  }

  public static String log(String generation) {
    return generation + "/log/";
  }
}
