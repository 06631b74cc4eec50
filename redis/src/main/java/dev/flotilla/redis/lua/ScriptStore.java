package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stores Lua scripts in the cluster and finds them by SHA-1 hash. Each script has an internal key
 * {@code redis/scripts/SHA}, named relative to {@code redis/}, so that a client may load it on one
 * balancer and call it on another.
 *
 * <p>A record expires unless its script is used, because some programs generate a new script for
 * each call. It is deleted earlier if it is evicted from every {@link ScriptPool}. A balancer that
 * still caches the script then stores it again on its next use. SCRIPT FLUSH starts a new
 * <i>generation</i>: each record begins with a generation ID, and is valid only in that generation.
 *
 * <p>The scripts of SCRIPT LOAD are also kept in {@link LoadedScripts}, from which nothing is
 * evicted. Their records are then only a cache that spreads the calls over the groups.
 */
final class ScriptStore {
  /** The retention after EVAL. Libraries send EVAL once for a connection, and then EVALSHA. */
  static final long EVAL_RETENTION_MILLIS = Duration.ofDays(14).toMillis();

  /** The retention after SCRIPT LOAD or EVALSHA. A use renews it once half of it has passed. */
  static final long LOAD_RETENTION_MILLIS = Duration.ofDays(30).toMillis();

  static final long TRUST_MILLIS = SessionAction.SCRIPT_TRUST_MILLIS;

  static final ByteString GENERATION_KEY = ByteString.copyFromUtf8("scripts/generation");

  /** How long cached scripts are distrusted after a local SCRIPT FLUSH, until that commits. */
  private static final long FLUSH_DISTRUST_MILLIS = 5000;

  private static final ByteString FIRST_GENERATION = generationId(0);

  private final ScriptCache<ScriptCache.Entry> cache;
  private volatile long distrustUntil;

  ScriptStore(ScriptCache<ScriptCache.Entry> cache) {
    this.cache = cache;
  }

  /** Compiles the script of an EVAL, and stores it unless it is too large for a record. */
  CompiledScript prepareEval(CommandContext context, ByteString source) {
    ScriptCache.Entry entry = getOrCompile(ScriptText.sha1(source), source);
    if (!isTrusted(context, entry)) {
      ensureStored(context, entry, EVAL_RETENTION_MILLIS);
    }
    return entry.script;
  }

  /** Compiles and stores a script, and returns its hash. */
  String load(CommandContext context, ByteString source) {
    if (!fits(context, source)) {
      throw new CommandError(
          "ERR a stored script may have at most "
              + (context.maxValueBytes() - FIRST_GENERATION.size())
              + " bytes (limits.value-bytes)");
    }
    ScriptCache.Entry entry = getOrCompile(ScriptText.sha1(source), source);
    new LoadedScripts(context, generation(context)).add(entry.sha, entry.source);
    ensureStored(context, entry, LOAD_RETENTION_MILLIS);
    return entry.sha;
  }

  /** Returns the script with this hash of 40 lower-case hexadecimal digits, or null. */
  @Nullable CompiledScript find(CommandContext context, String sha) {
    ScriptCache.Entry entry = cache.get(sha);
    if (entry != null && isTrusted(context, entry)) {
      return entry.script;
    }
    ByteString generation = generation(context);
    ByteString source = readSource(context, sha, generation);
    if (source == null
        && !context.isDiscarded()
        && (entry == null || !generation.equals(entry.generation))) {
      source = new LoadedScripts(context, generation).find(sha);
    }
    if (source != null) {
      entry = getOrCompile(sha, source);
    } else if (entry == null || !(context.isDiscarded() || generation.equals(entry.generation))) {
      return null;
    }
    // If the record has not been fetched yet, this run is discarded. Running the cached script
    // anyway reveals the keys that it needs, so that one round trip fetches them and the record.
    ensureStored(context, entry, LOAD_RETENTION_MILLIS);
    return entry.script;
  }

  /** Returns those of the hashes that no stored script has. */
  Set<String> absent(CommandContext context, List<String> shas) {
    ByteString generation = generation(context);
    Set<String> absent = new LinkedHashSet<>(shas);
    absent.removeIf(sha -> readSource(context, sha, generation) != null);
    if (!absent.isEmpty() && !context.isDiscarded()) {
      LoadedScripts loaded = new LoadedScripts(context, generation);
      absent.removeIf(sha -> loaded.find(sha) != null);
    }
    return absent;
  }

  void flush(CommandContext context) {
    distrustUntil = context.now() + FLUSH_DISTRUST_MILLIS;
    context
        .internalKeys()
        .put(GENERATION_KEY, KeyType.STRING, generationId(context.random().nextLong()), 0);
    context.internalKeys().delete(LoadedScripts.KEY);
  }

  private boolean isTrusted(CommandContext context, ScriptCache.Entry entry) {
    long until = entry.trustedUntil.getOrDefault(context.user(), 0L);
    // Unlike now(), approximateNow() needs no read from the cluster.
    return until > distrustUntil + TRUST_MILLIS && context.approximateNow() < until;
  }

  private ScriptCache.Entry getOrCompile(String sha, ByteString source) {
    ScriptCache.Entry entry = cache.get(sha);
    // SHA-1 has collisions, and EVAL must run the text that it was given.
    if (entry == null || !entry.source.equals(source)) {
      // Copy the source, so as not to retain a larger buffer of which it may be a slice.
      ByteString copy = ByteString.copyFrom(source.asReadOnlyByteBuffer());
      entry = new ScriptCache.Entry(sha, copy, LuaScript.compile(sha, copy));
      cache.put(sha, entry);
    }
    return entry;
  }

  /** Writes or renews the script's record if necessary. */
  private void ensureStored(CommandContext context, ScriptCache.Entry entry, long retentionMillis) {
    ByteString generation = generation(context);
    ByteString key = key(entry.sha);
    Item item = context.internalKeys().get(key);
    ScriptPool pool = new ScriptPool(context, retentionMillis, ScriptStore::key);
    boolean isInPool = pool.contains(entry.sha);
    long now = context.now();
    if (context.isDiscarded()) {
      return;
    }
    entry.generation = generation;
    // Scripts must sometimes run without being stored, for example while a disk is full.
    if (context.storesNoScripts()) {
      trust(context, entry);
      return;
    }
    if (!fits(context, entry.source)) {
      return;
    }
    long remainingMillis = item == null ? 0 : item.expiresAtMillis() - now;
    if (item == null || !entry.source.equals(sourceIn(item, generation))) {
      context
          .internalKeys()
          .put(key, KeyType.STRING, generation.concat(entry.source), now + retentionMillis);
    } else if (remainingMillis < retentionMillis / 2) {
      context.internalKeys().expire(key, now + retentionMillis);
    } else if (isInPool) {
      // Trust the cached script only if its record is committed. A record with its full TTL
      // remaining may be an earlier write of this batch, which is lost if the batch fails.
      if (remainingMillis != EVAL_RETENTION_MILLIS && remainingMillis != LOAD_RETENTION_MILLIS) {
        trust(context, entry);
      }
      return;
    } else {
      // The script is stored, but not in this pool yet. A concurrent eviction from another pool may
      // delete the record, and this pool would then list a missing script. The no-op write makes
      // the commit detect that conflict.
      context.internalKeys().expire(key, item.expiresAtMillis());
    }
    pool.add(entry.sha, entry.source.size());
  }

  private static void trust(CommandContext context, ScriptCache.Entry entry) {
    long now = context.now();
    entry.trustedUntil.values().removeIf(until -> until <= now);
    // A slow batch may have read the generation long ago.
    entry.trustedUntil.put(context.user(), context.readTimeOf(GENERATION_KEY) + TRUST_MILLIS);
  }

  /**
   * Returns the stored source of a script, or null if there is none. The hash is verified, so that
   * a user who can write the record cannot substitute another script.
   */
  private static @Nullable ByteString readSource(
      CommandContext context, String sha, ByteString generation) {
    Item item = context.internalKeys().get(key(sha));
    ByteString source = item == null ? null : sourceIn(item, generation);
    return source != null && ScriptText.sha1(source).equals(sha) ? source : null;
  }

  private static @Nullable ByteString sourceIn(Item item, ByteString generation) {
    return item.type() == KeyType.STRING && item.value().startsWith(generation)
        ? item.value().substring(generation.size())
        : null;
  }

  private static ByteString generation(CommandContext context) {
    Item item = context.internalKeys().get(GENERATION_KEY);
    return item == null || item.value().size() != FIRST_GENERATION.size()
        ? FIRST_GENERATION
        : item.value();
  }

  private static boolean fits(CommandContext context, ByteString source) {
    return Math.max(ScriptPool.ENTRY_BYTES, FIRST_GENERATION.size() + source.size())
        <= context.maxValueBytes();
  }

  private static ByteString generationId(long number) {
    return ByteString.copyFromUtf8("--" + HexFormat.of().toHexDigits(number) + "\n");
  }

  private static ByteString key(String sha) {
    return ByteString.copyFromUtf8("scripts/" + sha);
  }
}
