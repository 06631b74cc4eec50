package dev.flotilla.redis.string;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.READS_STRINGS;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyEvent;
import java.util.List;

/**
 * The commands other than SET that conditionally write or delete strings, and the related DIGEST.
 * These commands were introduced by Redis 8.4 and Valkey 9.
 */
public final class ConditionalWrites {
  private ConditionalWrites() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.STRING);
    api.define(
            "DELEX key [" + ValueComparison.SYNTAX + "]",
            "Deletes a key if its string meets the condition.")
        .traits(WRITE, FAST)
        .runs(ConditionalWrites::delex);
    api.define("DELIFEQ key value", "Deletes a key if it holds this string.")
        .traits(WRITE, FAST, READS_STRINGS)
        .runs(ConditionalWrites::delifeq);
    api.define("DIGEST key", "Returns the hash of a string, for IFDEQ and IFDNE.")
        .traits(READONLY, FAST, READS_STRINGS)
        .runs(ConditionalWrites::digest);
    api.define(
            "MSETEX numkeys key value [key value ...] [NX | XX] ["
                + StringCommands.EXPIRY_SYNTAX
                + " | KEEPTTL]",
            "Stores several strings with one expiry, if all their keys meet the condition.")
        .traits(WRITE, DENYOOM)
        .runs(ConditionalWrites::msetex);
  }

  private static Reply delex(CommandContext context, List<ByteString> arguments) {
    ByteString key = arguments.get(1);
    if (arguments.size() == 2) {
      return Reply.flag(context.delete(key));
    }
    if (arguments.size() != 4) {
      throw Errors.arity("delex");
    }
    Item item = context.get(key);
    if (item == null) {
      return Reply.ZERO;
    }
    if (!item.knownType().isString()) {
      throw new CommandError("ERR Key should be of string type if conditions are specified");
    }
    ValueComparison comparison =
        new Options(arguments, 2).takeOneOf(List.of(ValueComparison.values()));
    if (comparison == null) {
      throw new CommandError("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    }
    return Reply.flag(
        comparison.isMet(StoredString.valueOf(context, key, item), arguments.get(3))
            && context.delete(key));
  }

  private static Reply delifeq(CommandContext context, List<ByteString> arguments) {
    ByteString key = arguments.get(1);
    return Reply.flag(
        arguments.get(2).equals(StoredString.get(context, key)) && context.delete(key));
  }

  private static Reply digest(CommandContext context, List<ByteString> arguments) {
    ByteString value = StoredString.get(context, arguments.get(1));
    return value == null ? Reply.NULL : Reply.bulk(ValueComparison.digest(value));
  }

  private static Reply msetex(CommandContext context, List<ByteString> arguments) {
    Options parser = new Options(arguments, 1);
    long count = parser.integer(1, Integer.MAX_VALUE, "ERR invalid numkeys value");
    if (2 * count > parser.remaining()) {
      throw new CommandError("ERR wrong number of key-value pairs");
    }
    List<ByteString> pairs = parser.next(2 * count);
    SetOptions options = SetOptions.ofMsetex(parser);
    long expiresAt =
        options.expiryArgument == null
            ? 0
            : options.expiry.expiresAtMillis(context, options.expiryArgument, "msetex");
    boolean conditionFailed = false;
    for (int i = 0; options.condition != SetOptions.Condition.ALWAYS && i < pairs.size(); i += 2) {
      conditionFailed |= options.forbidsWrite(context.peek(pairs.get(i)));
    }
    if (conditionFailed) {
      return Reply.ZERO;
    }
    for (int i = 0; i < pairs.size(); i += 2) {
      ByteString key = pairs.get(i);
      ItemSummary existing = options.expiry == SetOptions.Expiry.KEEPTTL ? context.peek(key) : null;
      StoredString.put(
          context,
          key,
          pairs.get(i + 1),
          existing == null ? expiresAt : existing.expiresAtMillis());
      if (expiresAt != 0) {
        context.notifyKeyEvent(key, KeyEvent.EXPIRE); // before "set", as in Redis
      }
      context.notifyKeyEvent(key, KeyEvent.SET);
    }
    return Reply.ONE;
  }
}
