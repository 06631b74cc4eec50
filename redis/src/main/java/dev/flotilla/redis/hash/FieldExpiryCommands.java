package dev.flotilla.redis.hash;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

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

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.HASH);
    addWrite(api, "HEXPIRE key seconds", "after a number of seconds", TimeScale.SECONDS);
    addWrite(api, "HPEXPIRE key milliseconds", "after a number of milliseconds", TimeScale.MILLIS);
    addWrite(
        api,
        "HEXPIREAT key unix-time-seconds",
        "at a Unix time in seconds",
        TimeScale.UNIX_SECONDS);
    addWrite(
        api,
        "HPEXPIREAT key unix-time-milliseconds",
        "at a Unix time in milliseconds",
        TimeScale.UNIX_MILLIS);
    addRead(api, "HTTL", "the seconds until fields expire", TimeScale.SECONDS);
    addRead(api, "HPTTL", "the milliseconds until fields expire", TimeScale.MILLIS);
    addRead(
        api,
        "HEXPIRETIME",
        "when fields expire, as a Unix time in seconds",
        TimeScale.UNIX_SECONDS);
    addRead(
        api,
        "HPEXPIRETIME",
        "when fields expire, as a Unix time in milliseconds",
        TimeScale.UNIX_MILLIS);
    api.define("HPERSIST key" + FIELDS, "Removes the expiry of fields.")
        .traits(WRITE, FAST)
        .runs((context, arguments) -> new FieldWrites(context, arguments).hpersist());
    api.define("HGETDEL key" + FIELDS, "Returns the values of fields, and removes the fields.")
        .traits(WRITE, FAST)
        .runs((context, arguments) -> new FieldWrites(context, arguments).hgetdel());
    api.define(
            "HGETEX key [" + EXPIRY_OPTIONS + " | PERSIST]" + FIELDS,
            "Returns the values of fields, and changes their expiry.")
        .traits(WRITE, FAST)
        .runs((context, arguments) -> new FieldWrites(context, arguments).hgetex());
    api.define(
            "HSETEX key [NX | XX] [FNX | FXX] ["
                + EXPIRY_OPTIONS
                + " | KEEPTTL] FIELDS numfields field value [field value ...]",
            "Sets fields with an expiry. NX and XX concern the key, and FNX and FXX all the fields.")
        .traits(WRITE, DENYOOM, FAST)
        .runs(FieldWrites::hsetex);
  }

  private static void addWrite(
      CommandTable.Builder api, String usage, String when, TimeScale scale) {
    api.define(usage + " [NX | XX | GT | LT]" + FIELDS, "Sets fields to expire " + when + ".")
        .traits(WRITE, FAST)
        .runs((context, arguments) -> new FieldWrites(context, arguments).hexpire(scale));
  }

  private static void addRead(CommandTable.Builder api, String name, String what, TimeScale scale) {
    api.define(name + " key" + FIELDS, "Returns " + what + ".")
        .traits(READONLY, FAST)
        .runs((context, arguments) -> readDeadlines(context, arguments, scale));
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
            field.expiresAtMillis()
                - scale.origin(
                    () -> LazyFieldExpiry.now(context, key, hash), () -> context.aheadOf(key));
        replies.add(Reply.integer(Math.ceilDiv(millis, scale.unitMillis)));
      }
    }
    return Reply.array(replies);
  }
}
