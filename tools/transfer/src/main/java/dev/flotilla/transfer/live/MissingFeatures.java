package dev.flotilla.transfer.live;

import static dev.flotilla.transfer.resp.RedisLink.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.FieldExpiryReader;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisReplies;
import dev.flotilla.transfer.resp.RespKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Detects the features that copying keys between Redis-compatible servers would lose, and that
 * comparing values does not reveal: search indexes, and the expiry of hash fields.
 */
final class MissingFeatures {

  private static final int PIPELINE_FIELDS = 1_000;

  private MissingFeatures() {}

  /**
   * Returns a description of each of the source's search indexes, with the reason why it is not
   * copied, or why the indexes are unknown.
   */
  static List<String> searchIndexes(RedisSource source) {
    RedisLink link = source.server.inDatabase(0);
    Reply listed = link.tryCall("FT._LIST");
    if (listed instanceof Reply.Array indexes && !indexes.items().isEmpty()) {
      return indexes.items().stream()
          .map(name -> "the search index " + RedisReplies.text(name) + ": there is no search here")
          .toList();
    }
    // The search module's count also covers other databases, and needs no further permission.
    OptionalLong count =
        new SourceState(RedisReplies.infoFields(link.tryCall("INFO", "everything")), 0)
            .number("search_number_of_indexes");
    if (count.orElse(0) > 0) {
      return List.of("%,d search indexes: there is no search here".formatted(count.getAsLong()));
    }
    return count.isPresent() || listed instanceof Reply.Array
        ? List.of()
        : source.unchecked("search indexes", "FT._LIST", listed);
  }

  /**
   * Returns whether a database may have expiring fields, so that looking for them is worthwhile.
   */
  static boolean mayExpireFields(RedisSource source, SourceState state, int database) {
    long hashes = state.hashesWithExpiringFields(database).orElse(-1L);
    if (hashes >= 0) {
      return hashes > 0;
    }
    // A server that permits HTTL complains about the missing arguments.
    Reply reply = source.server.inDatabase(database).tryCall("HTTL");
    return RedisReplies.text(reply).contains("wrong number") || !source.meansNone(reply);
  }

  /**
   * Returns why the expiry times of hash fields cannot be copied, or null if they can. Probe
   * commands that change nothing are sent for {@code key} over {@code link} to the target.
   */
  static @Nullable String fieldExpiryLossReason(
      RedisLink source, CopyTarget target, RedisLink link, ByteString key) {
    String lost =
        "its fields are copied, but %s none of them expires. "
            .formatted(target.isFlotilla() ? "here" : "there");
    if (!supports(source, command("HPEXPIRETIME", key, "FIELDS", 1, ""))) {
      return lost + "The source refuses HPEXPIRETIME";
    }
    if (supports(link, command("HPEXPIREAT", key, 0, "FIELDS", 0, ""))) {
      return null;
    }
    return lost
        + (target.isFlotilla()
            ? "Run flotilla upgrade finalize, and copy it again"
            : "That needs HPEXPIREAT, from Redis 7.4 or Valkey 9");
  }

  /**
   * Returns whether the server supports a command: the probe succeeds, or fails only on the key's
   * type or the number of fields.
   */
  private static boolean supports(RedisLink server, List<ByteString> probe) {
    Reply reply = server.pipeline(List.of(probe)).getFirst();
    return reply instanceof Reply.Array
        || RedisReplies.text(reply)
            .matches("(?i)WRONGTYPE.*|ERR (?!unknown).*num(ber of )?fields.*");
  }

  /** Returns the hashes among the keys that have a field with a TTL, with the reason to report. */
  static Map<ByteString, String> expiringFields(
      RedisLink source, List<ByteString> names, String reason) {
    Map<ByteString, String> found = new LinkedHashMap<>();
    List<Reply> types = source.callForEachKey("TYPE", names);
    List<ByteString> hashes =
        IntStream.range(0, names.size())
            .filter(i -> RedisReplies.text(types.get(i)).equals("hash"))
            .mapToObj(names::get)
            .toList();
    List<List<ByteString>> commands = new ArrayList<>();
    // Only the field names are used, so the clock and the reader for expiry times are dummies.
    for (RespKey hash : RespKey.open(source, hashes, () -> 0, FieldExpiryReader.IGNORED)) {
      hash.read(element -> {
        if (element instanceof Element.Field field && !found.containsKey(hash.name())) {
          commands.add(command("HTTL", hash.name(), "FIELDS", 1, field.name()));
        }
        if (commands.size() == PIPELINE_FIELDS) {
          queryTtls(source, commands, reason, found);
        }
      });
    }
    queryTtls(source, commands, reason, found);
    return found;
  }

  private static void queryTtls(
      RedisLink source,
      List<List<ByteString>> commands,
      String reason,
      Map<ByteString, String> found) {
    List<Reply> replies = source.pipeline(commands);
    for (int i = 0; i < replies.size(); i++) {
      ByteString key = commands.get(i).get(1);
      String error = RedisReplies.text(replies.get(i));
      if (replies.get(i) instanceof Reply.Array times) {
        if (times.items().stream()
            .anyMatch(t -> t instanceof Reply.Int left && left.value() >= 0)) {
          found.put(key, reason);
        }
      } else if (replies.get(i) instanceof Reply.Failure && !replies.get(i).isError("WRONGTYPE")) {
        found.put(
            key,
            "its fields are copied, but HTTL does not tell if they expire: "
                + error
                + RedisSource.ASSUME_NONE_ADVICE);
      }
    }
    commands.clear();
  }
}
