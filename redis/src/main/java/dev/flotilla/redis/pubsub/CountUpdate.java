package dev.flotilla.redis.pubsub;

import static dev.flotilla.redis.command.CommandFlag.ALLOWED_ON_FULL_DISK;
import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The arguments of the internal command that sets this balancer's entries in {@link CountRecords},
 * and drops those of ended balancers from the same keys. It sets totals, so it may be repeated.
 */
final class CountUpdate {
  private static final ByteString NAME = ByteString.copyFromUtf8("COUNT");
  private static final int FIRST_KEY = 3;

  final List<ByteString> arguments = new ArrayList<>();

  /** Starts an update that also writes the token to the marker key, unless the token is empty. */
  CountUpdate(ByteString marker, ByteString token) {
    Collections.addAll(arguments, NAME, marker, token);
  }

  void set(ByteString key, ByteString name, int count) {
    Collections.addAll(arguments, key, name, Integers.format(count));
  }

  /** A full disk allows the command, because the balancers' memory limits what it stores. */
  static CommandSpec define(Supplier<Roster> roster) {
    return CommandTable.builder()
        .group(CommandGroup.PUBSUB)
        .define("COUNT marker token [update [update ...]]", "Stores subscriber counts.")
        .traits(WRITE, ALLOWED_ON_FULL_DISK)
        .runs((context, arguments) -> run(context, arguments, roster.get()));
  }

  private static Reply run(CommandContext context, List<ByteString> arguments, Roster roster) {
    Map<ByteString, Map<ByteString, Long>> countsByKey = new LinkedHashMap<>();
    for (int i = FIRST_KEY; i < arguments.size(); i += 3) {
      countsByKey
          .computeIfAbsent(relative(arguments.get(i)), _ -> new LinkedHashMap<>())
          .put(arguments.get(i + 1), CountRecords.number(arguments.get(i + 2)));
    }
    KeyView keys = context.internalKeys();
    countsByKey.forEach((key, counts) -> update(context, key, counts, roster));
    if (!arguments.get(2).isEmpty()) {
      long expiresAtMillis = context.now() + MessageLog.TTL_MILLIS;
      keys.put(relative(arguments.get(1)), KeyType.STRING, arguments.get(2), expiresAtMillis);
    }
    return Reply.OK;
  }

  private static ByteString relative(ByteString stored) {
    return stored.substring(RedisKeys.ROOT.size());
  }

  private static void update(
      CommandContext context, ByteString key, Map<ByteString, Long> counts, Roster roster) {
    KeyView keys = context.internalKeys();
    Item item = keys.get(key);
    List<CountRecords.Entry> before = item == null ? List.of() : CountRecords.decode(item.value());
    List<CountRecords.Entry> after = new ArrayList<>(before);
    after.removeIf(entry ->
        entry.balancer() == roster.self()
            ? counts.containsKey(entry.name())
            : roster.hasEnded(entry.balancer(), entry.since()));
    counts.forEach((name, count) -> {
      if (count > 0) {
        after.add(new CountRecords.Entry(name, roster.self(), roster.since(), count));
      }
    });
    // A needless write would make the commits of PUBLISH fail their validation.
    if (after.isEmpty()) {
      keys.delete(key);
    } else if (!new HashSet<>(after).equals(new HashSet<>(before))) {
      ByteString value = CountRecords.encode(after);
      if (value.size() > context.maxValueBytes()) {
        throw new LimitExceeded(
            RedisLimit.VALUE_SIZE,
            "ERR the patterns that begin with the same literal text exceed the limit of "
                + context.maxValueBytes()
                + " bytes in all");
      }
      keys.put(key, KeyType.STRING, value, 0);
    }
  }
}
