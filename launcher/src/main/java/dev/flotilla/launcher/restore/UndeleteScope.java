package dev.flotilla.launcher.restore;

import com.google.protobuf.ByteString;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.RedisKeys;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code flotilla undelete} that select keys, and the prefix to copy them to. */
final class UndeleteScope {
  @Option(
      names = "--database",
      paramLabel = "N",
      description = "Reads this database of the Redis port.")
  private @Nullable Integer database;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description =
          "Reads the keys that begin with this text; with --database, within that database.")
  private @Nullable String prefix;

  @Option(
      names = "--into-database",
      paramLabel = "N",
      description = "Writes into this database. It needs --database.")
  private @Nullable Integer intoDatabase;

  @Option(
      names = "--into-prefix",
      paramLabel = "PREFIX",
      description = "Replaces --prefix with this text in each key name.")
  private @Nullable String intoPrefix;

  void validate() {
    if (database == null && prefix == null) {
      throw CommandFailure.usage(
          "Choose the keys with --database or --prefix.",
          "--prefix redis/ chooses all databases, and --prefix '' all keys.");
    }
    if (database == null && intoDatabase != null) {
      throw CommandFailure.usage("--into-database needs --database.", "");
    }
    if (isOutOfRange(database) || isOutOfRange(intoDatabase)) {
      throw CommandFailure.usage(
          "The databases are 0 to " + (CommandContext.DATABASES - 1) + ".", "");
    }
  }

  private static boolean isOutOfRange(@Nullable Integer database) {
    return database != null && (database < 0 || database >= CommandContext.DATABASES);
  }

  /** Returns the selected keys' prefix in the backup, including any Redis database prefix. */
  ByteString sourcePrefix() {
    return storedPrefix(database, prefix);
  }

  /** Returns the prefix that replaces {@link #sourcePrefix} in the copied keys. */
  ByteString destinationPrefix() {
    return storedPrefix(
        intoDatabase == null ? database : intoDatabase, intoPrefix == null ? prefix : intoPrefix);
  }

  private static ByteString storedPrefix(@Nullable Integer database, @Nullable String prefix) {
    ByteString text = ByteString.copyFromUtf8(prefix == null ? "" : prefix);
    return database == null ? text : RedisKeys.of(database, text);
  }
}
