package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.redis.view.CommandContext;
import java.util.List;
import java.util.Objects;

/**
 * Opens hashes for commands, with lazy expiration of the fields that are due, which only raises the
 * watermark of their {@link ExpiringFields}. Expiration is a write that commits with the command.
 * No reply therefore shows a field as expired before that is durable, and neither a slower clock
 * nor a racing HPERSIST can bring the field back.
 */
public final class LazyFieldExpiry {
  /** The number of stored expired fields above which writers may have to help remove them. */
  private static final int TOLERATED_BACKLOG = 1_024;

  /** The cost of removing an expired field, relative to the cost of rewriting a live one. */
  private static final int REMOVAL_COST_RATIO = 16;

  private LazyFieldExpiry() {}

  public static TreeHash openHash(CommandContext context, ByteString key) {
    TreeHash hash = TreeHash.open(context, key);
    return hasDueFields(context, key, hash) ? expire(context, key, hash) : hash;
  }

  /**
   * Opens a hash to read only the given fields. Unless one of them is due, the read needs no
   * commit, which matters for a hash in which some field expires every millisecond.
   */
  public static TreeHash openHashToRead(
      CommandContext context, ByteString key, List<ByteString> names) {
    TreeHash hash = TreeHash.open(context, key);
    if (hasDueFields(context, key, hash)) {
      long now = context.clockOf(key);
      for (ByteString name : names) {
        long deadline = hash.deadlineOf(name);
        if (deadline != 0 && deadline <= now) {
          return expire(context, key, hash);
        }
      }
    }
    return hash;
  }

  /**
   * Returns the current time for computing new expiration times, which is never before the
   * watermark. After a key has migrated from a group with a faster clock, a deadline computed from
   * its new group's clock could otherwise count as already expired.
   */
  public static long now(CommandContext context, ByteString key, TreeHash hash) {
    ExpiringFields fields = hash.expiring();
    return Math.max(context.clockOf(key), fields == null ? 0 : fields.watermark());
  }

  /** Returns whether the clock has reached the earliest expiration time above the watermark. */
  private static boolean hasDueFields(CommandContext context, ByteString key, TreeHash hash) {
    FieldExpiry header = hash.store.root.fieldExpiry;
    return header != null && header.nextAt() != 0 && context.isDue(key, header.nextAt());
  }

  private static TreeHash expire(CommandContext context, ByteString key, TreeHash hash) {
    ExpiringFields fields = Objects.requireNonNull(hash.expiring());
    fields.expireUpTo(context.clockOf(key));
    // Fields that are inline in the key's value can be removed without reading any page.
    if (fields.isInRoot()) {
      fields.removeExpired(Integer.MAX_VALUE);
    }
    // Save the hash in a write that is allowed even for a read-only command or on a full disk.
    context.expireFields(key, hash::save);
    // If the last field has expired, reopen the key, so that a recreated hash does not inherit the
    // old key's TTL. A hash with missing (not yet fetched) pages may only appear empty.
    return hash.isEmpty() && !hash.hasMissingPages() ? TreeHash.open(context, key) : hash;
  }

  /**
   * Applies backpressure to a command that has set {@code newDeadlines} expiration times. While
   * most stored fields are expired, the command removes the same number of them, so that writers
   * cannot outpace {@link #reclaim}.
   */
  public static void limitExpiredBacklog(TreeHash hash, int newDeadlines) {
    ExpiringFields fields = hash.expiring();
    if (fields != null && fields.expiredCount() > Math.max(TOLERATED_BACKLOG, hash.size())) {
      fields.removeExpired(newDeadlines);
    }
  }

  /**
   * Removes expired fields, at about the cost of {@code count} individual removals, and returns
   * whether any remain.
   */
  public static boolean reclaim(CommandContext context, ByteString key, int count) {
    TreeHash hash = openHash(context, key);
    ExpiringFields fields = hash.expiring();
    if (fields == null || fields.expiredCount() == 0 || hash.hasMissingPages()) {
      return false;
    }
    // If few fields are live, rewriting the hash is cheaper than removing the expired ones.
    boolean isRebuilt =
        fields.expiredCount() > Math.max(count, hash.size())
            && fields.size() <= count
            && hash.size() <= (long) REMOVAL_COST_RATIO * count
            && hash.rebuild();
    if (!isRebuilt) {
      fields.removeExpired(count);
    }
    hash.save();
    return !isRebuilt && fields.expiredCount() > 0;
  }
}
