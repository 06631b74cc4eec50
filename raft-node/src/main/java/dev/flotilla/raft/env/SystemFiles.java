package dev.flotilla.raft.env;

import java.util.regex.Pattern;

/**
 * Recognizes the files that file systems, file servers and desktops create automatically. A
 * directory with nothing else counts as empty, as its user often can neither read nor delete them.
 */
public final class SystemFiles {
  private static final Pattern NAMES =
      Pattern.compile(
          String.join(
              "|",
              // Linux and NFS
              "lost\\+found|a?quota\\.(user|group)|\\.Trash(-\\d+)?|\\.nfs\\p{XDigit}+|\\.directory",
              // Snapshots, and file servers
              "[.~#]snapshots?|\\.zfs|\\.snap|\\.ckpt|\\.etc|@eaDir|#recycle|@Recycle|\\.trashcan",
              // macOS
              "\\.DS_Store|\\._.*|\\.fseventsd|\\.Trashes|\\.TemporaryItems|\\.localized",
              "\\.(Spotlight|DocumentRevisions)-V100|\\.VolumeIcon\\.icns|\\.AppleDouble",
              // Windows
              "System Volume Information|\\$RECYCLE\\.BIN|Thumbs\\.db|desktop\\.ini"),
          Pattern.CASE_INSENSITIVE);

  private SystemFiles() {}

  public static boolean isSystemFile(String name) {
    return NAMES.matcher(name).matches();
  }
}
