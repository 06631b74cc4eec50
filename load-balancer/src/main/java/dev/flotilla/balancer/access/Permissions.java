package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import java.util.List;
import java.util.Map;

/**
 * A caller's {@link Privilege}, key permissions and rate limit. The key permissions are those for
 * sharded keys, unless {@link #inKeyspace} has selected an etcd keyspace. Instances are immutable.
 */
public final class Permissions {
  /** The permissions of an unauthenticated caller. */
  public static final Permissions NONE = new Permissions(Privilege.ANYONE, KeySet.NONE);

  public static final Permissions ALL = new Permissions(Privilege.ADMIN, KeySet.ALL);

  /** Permits access to all keys and to the cluster's status, but no administration. */
  public static final Permissions NON_ADMIN = new Permissions(Privilege.OBSERVE, KeySet.ALL);

  private final Privilege level;
  private final KeySet readable;
  private final KeySet writable;
  private final int operationsPerSecond;
  private final boolean mayMassDelete;
  private final Map<Integer, Permissions> byKeyspace;

  private Permissions(Privilege level, KeySet keys) {
    this(level, keys, keys, 0, /* mayMassDelete= */ true, Map.of());
  }

  Permissions(
      Privilege level,
      KeySet readable,
      KeySet writable,
      int operationsPerSecond,
      boolean mayMassDelete,
      Map<Integer, Permissions> byKeyspace) {
    this.level = level;
    this.readable = readable;
    this.writable = writable;
    this.operationsPerSecond = operationsPerSecond;
    this.mayMassDelete = mayMassDelete;
    this.byKeyspace = Map.copyOf(byKeyspace);
  }

  /** Returns the permissions in the etcd keyspace of a group, which may cover more keys. */
  public Permissions inKeyspace(int group) {
    return byKeyspace.getOrDefault(group, this);
  }

  /** Returns the ids of the groups whose keyspaces have grants of their own, in ascending order. */
  public List<Integer> keyspaces() {
    return byKeyspace.keySet().stream().sorted().toList();
  }

  public Privilege level() {
    return level;
  }

  /** Returns the readable key intervals, disjoint and in ascending order. */
  public List<KeyInterval> readable() {
    return readable.intervals();
  }

  /** Returns the writable key intervals, disjoint and in ascending order. */
  public List<KeyInterval> writable() {
    return writable.intervals();
  }

  public boolean includes(Privilege needed) {
    return level.includes(needed);
  }

  public boolean mayRead(ByteString key) {
    return readable.contains(key);
  }

  /** Returns whether the whole interval is readable, including keys that do not exist yet. */
  public boolean mayRead(KeyInterval keys) {
    return readable.containsAll(keys);
  }

  public boolean mayWrite(ByteString key) {
    return writable.contains(key);
  }

  public boolean mayWrite(KeyInterval keys) {
    return writable.containsAll(keys);
  }

  /**
   * Returns whether a quota on these keys is the caller's own: it covers a key that the caller may
   * read, or a whole range that the caller may write. Its prefix then tells the caller nothing new.
   */
  public boolean maySeeQuota(KeyInterval keys) {
    return readable.containsAny(keys) || writable().stream().anyMatch(keys::covers);
  }

  /** Returns whether the caller may delete writable keys by prefix, by range or with FLUSHDB. */
  public boolean mayMassDelete() {
    return mayMassDelete;
  }

  /** Returns the rate limit, or 0 if there is none. */
  public int operationsPerSecond() {
    return operationsPerSecond;
  }
}
