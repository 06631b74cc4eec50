package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisReplies;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Copies Redis function libraries from one running server (the source) to another (the target).
 * Libraries belong to a whole server rather than to a database.
 */
final class LibraryCopier {
  private final boolean replacesExisting;
  private final Set<String> copied = new HashSet<>();

  /** The copied libraries whose names the target did not have before. */
  private final Set<String> created = new HashSet<>();

  /**
   * Creates a copier. With {@code replacesExisting}, it may replace a library that the target had
   * before the migration.
   */
  LibraryCopier(boolean replacesExisting) {
    this.replacesExisting = replacesExisting;
  }

  /**
   * Loads the source's libraries that the target lacks, unless {@code shouldLoad} is false. Returns
   * a description, with a reason, of each library that the target still lacks.
   */
  List<String> copy(RedisSource source, SourceState state, RedisLink target, boolean shouldLoad) {
    Reply listed = source.server.inDatabase(0).tryCall("FUNCTION", "LIST", "WITHCODE");
    if (listed.equals(RedisLink.REPLY_TOO_LARGE)) {
      return List.of("the libraries of functions: they are too large to be listed");
    }
    if (!(listed instanceof Reply.Array)) {
      return unlisted(source, listed, state.number("number_of_functions"));
    }

    Map<String, ByteString> wanted = sources(listed);
    Reply atTarget = wanted.isEmpty() ? Reply.NULL : target.tryCall("FUNCTION", "LIST", "WITHCODE");
    Map<String, ByteString> present = sources(atTarget);
    List<String> missing = new ArrayList<>();
    for (Map.Entry<String, ByteString> library : wanted.entrySet()) {
      String name = library.getKey();
      boolean replaces = replacesExisting || copied.contains(name);
      // A target that refuses FUNCTION LIST may still have a library of this name.
      Object[] load =
          replaces
              ? new Object[] {"FUNCTION", "LOAD", "REPLACE", library.getValue()}
              : new Object[] {"FUNCTION", "LOAD", library.getValue()};
      String problem = null;
      if (library.getValue().equals(present.get(name))) {
        copied.add(name);
      } else if (!shouldLoad) {
        problem = "only a copy of all keys takes functions along";
      } else if (present.containsKey(name) && !replaces) {
        problem = "another one has that name, which --overwrite replaces";
      } else if (target.tryCall(load) instanceof Reply.Failure refusal) {
        problem = RedisReplies.text(refusal);
      } else {
        copied.add(name);
        if (!replaces || (atTarget instanceof Reply.Array && !present.containsKey(name))) {
          created.add(name);
        }
      }
      if (problem != null) {
        missing.add("the library %s: %s".formatted(name, problem));
      }
    }
    return missing;
  }

  /**
   * Deletes the libraries that this copier created and that none of the {@code shards} still has.
   * Returns a description, with a reason, of each such library that remains.
   */
  List<String> deleteRemoved(List<ShardCopy> shards, RedisLink target, boolean prunes) {
    Set<String> removed = new TreeSet<>(created);
    String doubt = null;
    for (ShardCopy shard : shards) {
      if (removed.isEmpty()) {
        break;
      }
      Reply listed = shard.source.server.inDatabase(0).tryCall("FUNCTION", "LIST", "WITHCODE");
      removed.removeAll(sources(listed).keySet());
      if (!(listed instanceof Reply.Array)) {
        doubt = "the source no longer lists its libraries";
      } else if (!prunes && !shard.hasSameDataset(shard.source.state())) {
        doubt = "the source may have lost it in a restart or failover";
      }
    }
    List<String> remaining = new ArrayList<>();
    for (String name : removed) {
      String problem = doubt == null ? delete(name, target) : doubt;
      if (problem != null) {
        remaining.add("the deletion of the library %s: %s".formatted(name, problem));
      }
    }
    return remaining;
  }

  /** Deletes a library, and returns why the target may still have it, or null if it is gone. */
  private static @Nullable String delete(String name, RedisLink target) {
    if (!(target.tryCall("FUNCTION", "DELETE", name) instanceof Reply.Failure refusal)) {
      return null;
    }
    Reply listed = target.tryCall("FUNCTION", "LIST", "WITHCODE");
    return listed instanceof Reply.Array && !sources(listed).containsKey(name)
        ? null
        : RedisReplies.text(refusal);
  }

  /** Describes the functions of a source that has rejected FUNCTION LIST, unless it has none. */
  private static List<String> unlisted(RedisSource source, Reply refusal, OptionalLong count) {
    if (count.orElse(0) > 0) {
      return List.of(
          "%,d functions: this user may not run FUNCTION LIST".formatted(count.getAsLong()));
    }
    return count.isPresent() ? List.of() : source.unchecked("functions", "FUNCTION LIST", refusal);
  }

  /** Returns each library's code by name, or nothing if the server rejected FUNCTION LIST. */
  private static Map<String, ByteString> sources(Reply listed) {
    Map<String, ByteString> sources = new TreeMap<>();
    if (listed instanceof Reply.Array libraries) {
      for (Reply library : libraries.items()) {
        Map<String, Reply> fields = RedisReplies.fields(library);
        sources.put(
            RedisReplies.text(fields.getOrDefault("library_name", Reply.NULL)),
            RedisReplies.bytes(fields.getOrDefault("library_code", Reply.NULL)));
      }
    }
    return sources;
  }
}
