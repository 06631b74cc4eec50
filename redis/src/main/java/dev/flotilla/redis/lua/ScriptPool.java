package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/**
 * A bounded pool of the stored scripts of one user with one retention period. Adding a script to a
 * full pool evicts the oldest, and a script that is left in no pool is deleted. One user therefore
 * cannot evict another's scripts, and a flood of EVALs cannot evict a script that EVALSHA uses,
 * whose longer retention period puts it in another pool.
 *
 * <p>A pool is stored in the cluster and changes in the same commit as its scripts, so its limit
 * applies across all balancers. It is partitioned into lists by script hash, each with a share of
 * the limit, so that two commands rarely change the same record. The stored keys call pools
 * "shelves", and the sizes below are in bytes.
 *
 * <pre>
 * redis/script-lists/POOL/N    { hash(20) size(4) }*, oldest first
 * redis/script-shelves/SHA     { POOL(16) }*, the pools that contain the script
 * </pre>
 */
final class ScriptPool {
  private static final int HASH_BYTES = 20;
  static final int ENTRY_BYTES = HASH_BYTES + Integer.BYTES;

  private static final int NAME_BYTES = 16;
  private static final int LISTS_PER_POOL = 64;
  private static final int MAX_LIST_SCRIPTS = 32;
  private static final int MAX_LIST_BYTES = 1 << 20;

  /** The maximum number of pools that are recorded as containing one script. */
  private static final int MAX_POOLS_PER_SCRIPT = 1024;

  private final CommandContext context;
  private final KeyView records;
  private final long retentionMillis;
  private final Function<String, ByteString> scriptKey;
  private final ByteString name;

  /** Opens a pool of the context's user. {@code scriptKey} maps a script's hash to its key. */
  ScriptPool(CommandContext context, long retentionMillis, Function<String, ByteString> scriptKey) {
    this.context = context;
    this.records = context.internalKeys();
    this.retentionMillis = retentionMillis;
    this.scriptKey = scriptKey;
    String hash = ScriptText.sha1(ByteString.copyFromUtf8(retentionMillis + " " + context.user()));
    this.name = ByteString.copyFromUtf8(hash.substring(0, NAME_BYTES));
  }

  boolean contains(String sha) {
    boolean hasBackReference = read(poolsKey(sha), NAME_BYTES).contains(name);
    return listContains(name, sha) && hasBackReference;
  }

  private boolean listContains(ByteString pool, String sha) {
    return read(listKey(pool, sha), ENTRY_BYTES).stream()
        .anyMatch(entry -> hashOf(entry).equals(sha));
  }

  /** Adds the script as its list's newest entry, and evicts the oldest if the list is full. */
  void add(String sha, int sourceBytes) {
    List<ByteString> list = read(listKey(name, sha), ENTRY_BYTES);
    list.removeIf(entry -> hashOf(entry).equals(sha));
    ByteBuffer added = ByteBuffer.allocate(ENTRY_BYTES).put(HexFormat.of().parseHex(sha));
    list.add(ByteString.copyFrom(added.putInt(sourceBytes).array()));
    while (list.size() > 1 && isOverfull(list)) {
      release(hashOf(list.removeFirst()));
    }
    write(listKey(name, sha), list);

    List<ByteString> pools = read(poolsKey(sha), NAME_BYTES);
    pools.remove(name);
    pools.add(name);
    int excess =
        pools.size() - Math.min(MAX_POOLS_PER_SCRIPT, context.maxValueBytes() / NAME_BYTES);
    write(poolsKey(sha), pools.subList(Math.max(0, excess), pools.size()));
  }

  private boolean isOverfull(List<ByteString> list) {
    return list.size() > Math.min(MAX_LIST_SCRIPTS, context.maxValueBytes() / ENTRY_BYTES)
        || list.stream().mapToLong(ScriptPool::sizeOf).sum() > MAX_LIST_BYTES;
  }

  private void release(String sha) {
    List<ByteString> pools = read(poolsKey(sha), NAME_BYTES);
    pools.remove(name);
    // A pool's list can expire while the script's record still names that pool. Drop such pools, or
    // they would prevent the script's deletion.
    while (!pools.isEmpty() && !listContains(pools.getLast(), sha)) {
      pools.removeLast();
    }
    if (pools.isEmpty()) {
      records.delete(poolsKey(sha));
      ItemSummary script = records.peek(scriptKey.apply(sha));
      // This pool cannot have set an expiry beyond its retention period. A script with such an
      // expiry comes from stored data that is older than the pools, and is kept.
      if (script != null && script.expiresAtMillis() <= context.now() + retentionMillis) {
        records.delete(scriptKey.apply(sha));
      }
    } else {
      write(poolsKey(sha), pools);
    }
  }

  private List<ByteString> read(ByteString key, int entryBytes) {
    Item item = records.get(key);
    ByteString value = item == null ? ByteString.EMPTY : item.value();
    List<ByteString> entries = new ArrayList<>();
    for (int end = entryBytes; end <= value.size(); end += entryBytes) {
      entries.add(value.substring(end - entryBytes, end));
    }
    return entries;
  }

  /** Writes a record that expires no earlier than the scripts it refers to. */
  private void write(ByteString key, List<ByteString> entries) {
    ItemSummary old = records.peek(key);
    long expiresAt =
        Math.max(context.now() + retentionMillis, old == null ? 0 : old.expiresAtMillis());
    records.put(key, KeyType.STRING, ByteString.copyFrom(entries), expiresAt);
  }

  private static String hashOf(ByteString entry) {
    return HexFormat.of().formatHex(entry.toByteArray(), 0, HASH_BYTES);
  }

  private static int sizeOf(ByteString entry) {
    return ByteBuffer.wrap(entry.toByteArray()).getInt(HASH_BYTES);
  }

  private static ByteString listKey(ByteString pool, String sha) {
    int list = HexFormat.fromHexDigits(sha, 0, 2) % LISTS_PER_POOL;
    return ByteString.copyFromUtf8("script-lists/" + pool.toStringUtf8() + "/" + list);
  }

  private static ByteString poolsKey(String sha) {
    return ByteString.copyFromUtf8("script-shelves/" + sha);
  }
}
