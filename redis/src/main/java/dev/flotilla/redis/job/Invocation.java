package dev.flotilla.redis.job;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One call of a Redis command, with its arguments and the client's permissions.
 *
 * @param keys the keys among the arguments, with their database prefix
 * @param local whether this is a command such as CLIENT or INFO inside a MULTI, which the
 *     connection itself runs after the MULTI has committed
 * @param plainSet the parsed form of a SET that needs no read, or null for any other call
 */
public record Invocation(
    CommandSpec spec,
    List<ByteString> arguments,
    KeyPermissions permissions,
    List<ByteString> keys,
    boolean local,
    @Nullable PlainSet plainSet) {

  public static Invocation of(
      CommandSpec spec,
      List<ByteString> arguments,
      int database,
      KeyPermissions permissions,
      int maxValueBytes) {
    List<ByteString> clientKeys = spec.keys(arguments);
    List<ByteString> keys = new ArrayList<>(clientKeys.size());
    for (ByteString key : clientKeys) {
      keys.add(RedisKeys.of(database, key));
    }
    return new Invocation(
        spec,
        arguments,
        permissions,
        keys,
        /* local= */ false,
        PlainSet.parse(spec, arguments, maxValueBytes));
  }

  public static Invocation local(CommandSpec spec, List<ByteString> arguments) {
    return new Invocation(spec, arguments, KeyPermissions.ALL, List.of(), /* local= */ true, null);
  }

  /** Returns a copy with the client's current permissions, which may have changed meanwhile. */
  public Invocation withPermissions(KeyPermissions current) {
    return new Invocation(spec, arguments, current, keys, local, plainSet);
  }

  /**
   * Returns whether this call is a write. A command such as SORT is one only with a destination.
   */
  public boolean writes() {
    return spec.has(CommandFlag.WRITE)
        && (!(spec.keyPositions() instanceof KeyPositions.FirstAndStoreOption positions)
            || positions.hasDestination(arguments));
  }

  /** Returns whether the command overwrites its keys without reading them. */
  public boolean isBlindWrite() {
    return plainSet != null || spec.has(CommandFlag.BLIND_WRITE);
  }

  /**
   * Returns a key among the arguments that the client certainly may not access, or null. Which keys
   * a command reads or writes is known only as it runs, so each access is checked again then.
   */
  public @Nullable ByteString forbiddenKey() {
    boolean writesAny = false;
    for (ByteString key : keys) {
      if (writes() && permissions.mayWrite(key)) {
        writesAny = true;
      } else if (!permissions.mayRead(key)
          && !(spec.has(CommandFlag.RUNS_SCRIPT) && permissions.mayWrite(key))) {
        return key;
      }
    }
    return writes() && !writesAny && !keys.isEmpty() ? keys.getFirst() : null;
  }

  public long bytes() {
    long bytes = 0;
    for (ByteString argument : arguments) {
      bytes += argument.size();
    }
    return bytes;
  }
}
