package dev.flotilla.redis.hash;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.KeyPositions.FIRST;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.TimeScale;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.tree.LazyFieldExpiry;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.view.CommandContext;
import java.util.ArrayList;
import java.util.List;

/**
 * Registers the hash field expiration commands of Redis 7.4 and 8.0, and implements the read-only
 * ones. The writes are in {@link FieldWrites}. A field's deadline is its absolute expiry time.
 */
public final class FieldExpiryCommands {
  private static final String FIELDS = " FIELDS numfields field [field ...]";
  private static final String EXPIRY_OPTIONS =
      "EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds";

  private FieldExpiryCommands() {}

  public static void register(CommandTable.Builder table) {
    table.group(CommandGroup.HASH);
    addWrite(table, "HEXPIRE key seconds", "after a number of seconds", TimeScale.SECONDS);
    addWrite(
        table, "HPEXPIRE key milliseconds", "after a number of milliseconds", TimeScale.MILLIS);
    addWrite(
        table,
        "HEXPIREAT key unix-time-seconds",
        "at a Unix time in seconds",
        TimeScale.UNIX_SECONDS);
    addWrite(
        table,
        "HPEXPIREAT key unix-time-milliseconds",
        "at a Unix time in milliseconds",
        TimeScale.UNIX_MILLIS);
    addRead(table, "HTTL", "the seconds until fields expire", TimeScale.SECONDS);
    addRead(table, "HPTTL", "the milliseconds until fields expire", TimeScale.MILLIS);
    addRead(
        table,
        "HEXPIRETIME",
        "when fields expire, as a Unix time in seconds",
        TimeScale.UNIX_SECONDS);
    addRead(
        table,
        "HPEXPIRETIME",
        "when fields expire, as a Unix time in milliseconds",
        TimeScale.UNIX_MILLIS);
    table
        .add(
            "HPERSIST key" + FIELDS,
            -5,
            FIRST,
            "Removes the expiry of fields.",
            (context, arguments) -> new FieldWrites(context, arguments).hpersist(),
            WRITE,
            FAST)
        .add(
            "HGETDEL key" + FIELDS,
            -5,
            FIRST,
            "Returns the values of fields, and removes the fields.",
            (context, arguments) -> new FieldWrites(context, arguments).hgetdel(),
            WRITE,
            FAST)
        .add(
            "HGETEX key [" + EXPIRY_OPTIONS + " | PERSIST]" + FIELDS,
            -5,
            FIRST,
            "Returns the values of fields, and changes their expiry.",
            (context, arguments) -> new FieldWrites(context, arguments).hgetex(),
            WRITE,
            FAST)
        .add(
            "HSETEX key [NX | XX] [FNX | FXX] ["
                + EXPIRY_OPTIONS
                + " | KEEPTTL] FIELDS numfields field value [field value ...]",
            -6,
            FIRST,
            "Sets fields with an expiry. NX and XX concern the key, and FNX and FXX all the fields.",
            FieldWrites::hsetex,
            WRITE,
            DENYOOM,
            FAST);
  }

  private static void addWrite(
      CommandTable.Builder table, String usage, String when, TimeScale scale) {
    table.add(
        usage + " [NX | XX | GT | LT]" + FIELDS,
        -6,
        FIRST,
        "Sets fields to expire " + when + ".",
        (context, arguments) -> new FieldWrites(context, arguments).hexpire(scale),
        WRITE,
        FAST);
  }

  private static void addRead(
      CommandTable.Builder table, String name, String what, TimeScale scale) {
    table.add(
        name + " key" + FIELDS,
        -5,
        FIRST,
        "Returns " + what + ".",
        (context, arguments) -> readDeadlines(context, arguments, scale),
        READONLY,
        FAST);
  }

  private static Reply readDeadlines(
      CommandContext context, List<ByteString> arguments, TimeScale scale) {
    ByteString key = arguments.get(1);
    TreeHash hash =
        LazyFieldExpiry.openHashToRead(context, key, arguments.subList(4, arguments.size()))
            .withoutValues();
    List<Reply> replies = new ArrayList<>();
    for (ByteString name : FieldArguments.parseFieldsOnly(arguments)) {
      HashField field = hash.field(name);
      if (field == null || field.expiresAtMillis() == 0) {
        replies.add(field == null ? FieldWrites.NO_FIELD : FieldWrites.NO_DEADLINE);
      } else {
        long millis =
            field.expiresAtMillis() - scale.origin(() -> LazyFieldExpiry.now(context, key, hash));
        replies.add(Reply.integer(Math.ceilDiv(millis, scale.unitMillis)));
      }
    }
    return Reply.array(replies);
  }
}
