package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyView;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The scripts of SCRIPT LOAD, which stay until SCRIPT FLUSH. They are the fields of one internal
 * hash, so that a flush deletes any number of them at once. Calls read the hash only if the
 * script's own record has been evicted. An instance serves one command.
 *
 * <pre>
 * SHA          the source
 * user NAME    scripts(8) bytes(8), the totals of the scripts that this user has added
 * generation   the {@linkplain ScriptStore generation} in which the hash is valid
 * </pre>
 */
final class LoadedScripts {
  static final ByteString KEY = ByteString.copyFromUtf8("loaded-scripts");
  static final int MAX_USER_SCRIPTS = 100_000;

  private static final long MAX_USER_BYTES = 256 << 20;
  private static final int TOTALS_BYTES = 2 * Long.BYTES;
  private static final ByteString GENERATION = ByteString.copyFromUtf8("generation");

  private final CommandContext context;
  private final KeyView keys;
  private final ByteString generation;
  private TreeHash hash;

  /** Whether a balancer of 0.7, which does not delete the hash, has flushed the scripts since. */
  private boolean isFlushed;

  LoadedScripts(CommandContext context, ByteString generation) {
    this.context = context;
    this.keys = context.internalKeys();
    this.generation = generation;
    this.hash = TreeHash.open(keys, KEY);
    ByteString stored = hash.get(GENERATION);
    this.isFlushed = stored != null && !stored.equals(generation);
  }

  /** Returns a script's source, or null. A source that does not have this hash is ignored. */
  @Nullable ByteString find(String sha) {
    ByteString source = isFlushed ? null : hash.get(ByteString.copyFromUtf8(sha));
    return source != null && ScriptText.sha1(source).equals(sha) ? source : null;
  }

  /** Adds a script unless it is there, or throws if the user has reached a limit. */
  void add(String sha, ByteString source) {
    if (find(sha) != null) {
      return;
    }
    if (isFlushed) {
      // The hash may instead be newer than the generation that was read. This write changes
      // nothing, but makes the commit detect that.
      keys.expire(ScriptStore.GENERATION_KEY, 0);
      keys.delete(KEY);
      hash = TreeHash.open(keys, KEY);
      isFlushed = false;
    }
    ByteString user = ByteString.copyFromUtf8("user " + context.user());
    ByteBuffer totals =
        hash.get(user) instanceof ByteString stored && stored.size() == TOTALS_BYTES
            ? stored.asReadOnlyByteBuffer()
            : ByteBuffer.allocate(TOTALS_BYTES);
    long scripts = totals.getLong() + 1;
    long bytes = totals.getLong() + source.size();
    if (scripts > MAX_USER_SCRIPTS || bytes > MAX_USER_BYTES) {
      throw new CommandError(
          "ERR a user may load at most %d scripts and %d MiB until SCRIPT FLUSH; pass changing values as arguments, or use EVAL"
              .formatted(MAX_USER_SCRIPTS, MAX_USER_BYTES >> 20));
    }
    if (hash.isEmpty()) {
      hash.put(GENERATION, generation);
    }
    hash.put(
        user,
        ByteString.copyFrom(
            ByteBuffer.allocate(TOTALS_BYTES).putLong(scripts).putLong(bytes).array()));
    hash.put(ByteString.copyFromUtf8(sha), source);
    hash.save();
  }
}
