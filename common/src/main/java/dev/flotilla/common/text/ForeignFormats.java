package dev.flotilla.common.text;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Recognizes the magic bytes of formats that users mistakenly supply in place of a text file. */
public final class ForeignFormats {
  /** The number of leading bytes that suffices to match every signature. */
  public static final int HEAD_BYTES = 265;

  /** The only listed format that Flotilla writes: a snapshot from the etcd API. */
  private static final Format SNAPSHOT =
      format("FlotillaSnapshot\\x00", "a snapshot of a keyspace, which flotilla restore reads");

  /**
   * How to get the keys of an append-only file. Sending its commands to a server would omit the
   * base file, and would delete each key at its first expiry time, even if that was later extended.
   * A Redis that looks for other file names starts empty, without an error.
   */
  public static final String AOF_ADVICE =
      "Start a Redis on a copy of its whole directory, with appendonly yes and the original"
          + " appendfilename and appenddirname. Run BGSAVE, and use the RDB file that it saves";

  private static final Format AOF_MANIFEST =
      format(
          "file \\S+\\.(rdb|aof) seq \\d+ type [bhi]",
          "the manifest of Redis's append-only files. " + AOF_ADVICE);

  private static final Format AOF_COMMANDS =
      format(
          "(#TS:\\d+\r\n)?\\*\\d+\r\n\\$\\d+\r\n",
          "in Redis's protocol, as an append-only file is. " + AOF_ADVICE);

  /**
   * The known formats. No signature is just a plain word, because a text file may hold a password
   * that begins with that word.
   */
  private static final List<Format> FORMATS =
      List.of(
          compressed("\\x1f\\x8b", "gzip"),
          compressed("BZh[1-9]1AY&SY", "bzip2"),
          compressed("\\x28\\xb5\\x2f\\xfd", "zstd"),
          compressed("\\xfd7zX", "xz"),
          compressed("\\x04\\x22\\x4d\\x18", "lz4"),
          compressed("7z\\xbc\\xaf", "7z"),
          format(
              "PK\\x03\\x04", "a compressed ZIP archive or a workbook; unpack or convert it first"),
          format(".{257}ustar(\\x00|  \\x00)", "a tar archive; unpack it first"),
          format(
              "(REDIS\\d{4}|VALKEY\\d{3})[\\xf5-\\xff]",
              "a dump of Redis (RDB), which flotilla import reads"),
          format(
              "\\xef\\xbb\\xbfREDIS00\\d\\d|\\xff\\xfeR\\x00E\\x00D\\x00I\\x00S\\x000\\x000\\x00",
              "a dump of Redis (RDB) that was saved as text, as by > in PowerShell, which has"
                  + " damaged it"),
          AOF_MANIFEST,
          AOF_COMMANDS,
          format(
              ".{16}\\xed\\xda\\x0c\\xed",
              "a snapshot or database of etcd. Start an etcd on it, and copy that with flotilla"
                  + " import --etcd"),
          SNAPSHOT,
          format("SQLite format 3\\x00", "a database of SQLite, not text"),
          format("PAR1\\x15", "a Parquet file, not text"),
          format("\\xd0\\xcf\\x11\\xe0", "a document of Microsoft Office, not text"),
          format("%PDF-\\d", "a PDF document, not text"));

  private record Format(Pattern signature, String description) {}

  private ForeignFormats() {}

  private static Format format(String signature, String description) {
    return new Format(Pattern.compile(signature, Pattern.DOTALL), description);
  }

  private static Format compressed(String signature, String tool) {
    return format(signature, "compressed with " + tool + "; unpack it first");
  }

  /**
   * Returns a phrase, to follow "it is", that says what the file is and what to do with it. Returns
   * empty if the file may be text.
   */
  public static Optional<String> describe(byte[] head) {
    String bytes = new String(head, StandardCharsets.ISO_8859_1);
    return FORMATS.stream()
        .filter(format -> format.signature().matcher(bytes).lookingAt())
        .map(Format::description)
        .findFirst();
  }

  public static boolean isSnapshot(byte[] head) {
    return SNAPSHOT.signature().matcher(new String(head, StandardCharsets.ISO_8859_1)).lookingAt();
  }

  /** Returns whether the bytes begin an append-only file of Redis, or the manifest of several. */
  public static boolean isAppendOnlyFile(byte[] head) {
    String bytes = new String(head, StandardCharsets.ISO_8859_1);
    return AOF_MANIFEST.signature().matcher(bytes).lookingAt()
        || AOF_COMMANDS.signature().matcher(bytes).lookingAt()
        || (bytes.startsWith("REDIS") && bytes.contains("aof-preamble\u00c0\u0001"));
  }
}
