package dev.flotilla.redis.keys;

import static dev.flotilla.redis.command.CommandFlag.READONLY;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.tree.LazyFieldExpiry;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ItemSummary;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Implements the Redis OBJECT command. ENCODING reports the encoding that Redis would use for the
 * value. IDLETIME and FREQ are rejected, because recording accesses would turn every read into a
 * write.
 */
public final class ObjectCommands {
  // The default thresholds up to which Redis 7.2 uses a compact encoding.
  private static final int MAX_EMBEDDED_BYTES = 44;
  private static final int MAX_ELEMENT_BYTES = 64;
  private static final int MAX_LIST_BYTES = 8 << 10;
  private static final int MAX_MEMBERS = 128;
  private static final int MAX_FIELDS = 512;
  private static final int MAX_INTEGERS = 512;

  /** A collection above this size cannot have a compact encoding, so it need not be read. */
  private static final int MAX_COMPACT_BYTES = 128 << 10;

  private static final String LISTPACK = "listpack";

  private ObjectCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.GENERIC);
    api.container("OBJECT", "Describes keys.");
    api.define(
            "OBJECT|ENCODING key", "Returns the encoding that Redis 7.4 would use for the value.")
        .traits(READONLY)
        .runs(ObjectCommands::encoding);
    api.define(
            "OBJECT|REFCOUNT key", "Returns 1 for an existing key, because keys share no values.")
        .traits(READONLY)
        .runs(ifPresent(Reply.ONE));
    api.define(
            "OBJECT|IDLETIME key",
            "Fails for an existing key, because the time of its last use is not stored.")
        .traits(READONLY)
        .runs(ifPresent(Reply.error("ERR idle time not tracked in Flotilla")));
    api.define("OBJECT|FREQ key", "Fails for an existing key, as in Redis without an LFU policy.")
        .traits(READONLY)
        .runs(
            ifPresent(
                Reply.error(
                    "ERR An LFU maxmemory policy is not selected, access frequency not tracked."
                        + " To find hot keys in Flotilla, run flotilla top.")));
  }

  private static CommandHandler ifPresent(Reply reply) {
    return (context, arguments) -> context.peek(arguments.get(2)) == null ? Reply.NULL : reply;
  }

  private static Reply encoding(CommandContext context, List<ByteString> arguments) {
    ByteString key = arguments.get(2);
    ItemSummary found = context.peek(key);
    if (found == null) {
      return Reply.NULL;
    }
    return Reply.bulk(
        switch (found.type().requireKnown()) {
          case STRING ->
              found.valueBytes() > MAX_EMBEDDED_BYTES
                  ? "raw"
                  : shortStringEncoding(context.get(key));
          case LARGE_STRING -> "raw";
          case LIST ->
              TreeList.open(context, key).bytes() <= MAX_LIST_BYTES ? LISTPACK : "quicklist";
          case SET -> setEncoding(TreeMembers.open(context, key));
          case HASH -> hashEncoding(LazyFieldExpiry.openHash(context, key));
          case ZSET ->
              isSmall(TreeZSet.open(context, key), MAX_MEMBERS, scored -> isShort(scored.member()))
                  ? LISTPACK
                  : "skiplist";
          default -> found.type().redisName();
        });
  }

  private static String shortStringEncoding(@Nullable Item item) {
    return item != null && Integers.parse(item.value()).isPresent() ? "int" : "embstr";
  }

  private static String hashEncoding(TreeHash hash) {
    if (!isSmall(hash, MAX_FIELDS, field -> isShort(field.name()) && isShort(field.value()))) {
      return "hashtable";
    }
    // Redis uses listpackex for a small hash whose fields have expiry times.
    return hash.hasDeadlines() ? "listpackex" : LISTPACK;
  }

  private static String setEncoding(TreeMembers set) {
    if (isSmall(set, MAX_INTEGERS, member -> Integers.parse(member).isPresent())) {
      return "intset";
    }
    return isSmall(set, MAX_MEMBERS, ObjectCommands::isShort) ? LISTPACK : "hashtable";
  }

  private static <T> boolean isSmall(
      StoredCollection<T> collection, int maxSize, Predicate<T> fits) {
    return collection.size() <= maxSize
        && collection.bytes() <= MAX_COMPACT_BYTES
        && collection.all().stream().allMatch(fits);
  }

  private static boolean isShort(ByteString element) {
    return element.size() <= MAX_ELEMENT_BYTES;
  }
}
