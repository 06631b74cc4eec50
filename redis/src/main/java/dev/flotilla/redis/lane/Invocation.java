package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.view.KeyRights;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One command as a client has sent it.
 *
 * @param keys the stored names of the keys that it names
 * @param local whether the connection runs it, after the commit of its MULTI
 * @param plainSet not null for a SET that needs no read
 */
public record Invocation(
    CommandSpec spec,
    List<ByteString> arguments,
    KeyRights rights,
    List<ByteString> keys,
    boolean local,
    @Nullable PlainSet plainSet) {

  public static Invocation of(
      CommandSpec spec, List<ByteString> arguments, int database, KeyRights rights, int maxValue) {
    List<ByteString> named = spec.keys(arguments);
    List<ByteString> keys = new ArrayList<>(named.size());
    for (ByteString key : named) {
      keys.add(RedisKeys.of(database, key));
    }
    return new Invocation(
        spec, arguments, rights, keys, false, PlainSet.parse(spec, arguments, maxValue));
  }

  public static Invocation local(CommandSpec spec, List<ByteString> arguments) {
    return new Invocation(spec, arguments, KeyRights.ALL, List.of(), true, null);
  }

  /** The same command for a caller whose rights may have changed since it was sent. */
  public Invocation withRights(KeyRights present) {
    return new Invocation(spec, arguments, present, keys, local, plainSet);
  }

  /** SORT and its like are reads unless they name a destination. */
  public boolean writes() {
    return spec.has(CommandFlag.WRITE)
        && (!(spec.keyPositions() instanceof KeyPositions.FirstAndStored positions)
            || positions.hasDestination(arguments));
  }

  /** Whether the command overwrites its keys without reading them. */
  boolean isBlind() {
    return plainSet != null || spec.has(CommandFlag.BLIND_WRITE);
  }

  /**
   * A declared key for which the caller certainly lacks the right, or null. Which keys a command
   * reads or writes is known only as it runs, so {@link JobAccess} checks each access again.
   */
  public @Nullable ByteString forbiddenKey() {
    boolean writesAny = false;
    for (ByteString key : keys) {
      if (writes() && rights.mayWrite(key)) {
        writesAny = true;
      } else if (!rights.mayRead(key)
          && !(spec.has(CommandFlag.RUNS_SCRIPT) && rights.mayWrite(key))) {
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
