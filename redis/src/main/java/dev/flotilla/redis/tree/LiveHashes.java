package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.redis.view.CommandContext;
import java.util.List;
import java.util.Objects;

/**
 * Opens hashes for commands, and expires their due fields first.
 *
 * <p>Expiry is a write that commits with the command. No reply therefore shows a field as expired
 * before that is durable, and neither a slower clock nor a racing HPERSIST can bring the field
 * back.
 */
public final class LiveHashes {
  /** Beyond so many expired fields, writers may have to help with their removal. */
  private static final int TOLERATED_BACKLOG = 1_024;

  /** Writing a live field anew costs this many times less than removing an expired one. */
  private static final int REBUILD_ADVANTAGE = 16;

  private LiveHashes() {}

  public static TreeHash open(CommandContext context, ByteString key) {
    TreeHash hash = TreeHash.open(context, key);
    return hasDueFields(context, key, hash) ? expire(context, key, hash) : hash;
  }

  /**
   * Opens a hash to read only these fields. Unless one of them is due, the read needs no commit,
   * which matters where some field expires every millisecond.
   */
  public static TreeHash openToRead(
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

  /** The time for new deadlines. After a move, the watermark may be ahead of the group's clock. */
  public static long now(CommandContext context, ByteString key, TreeHash hash) {
    ExpiringFields fields = hash.expiring();
    return Math.max(context.clockOf(key), fields == null ? 0 : fields.watermark());
  }

  private static boolean hasDueFields(CommandContext context, ByteString key, TreeHash hash) {
    FieldExpiry header = hash.store.root.fieldExpiry;
    return header != null && header.nextAt() != 0 && context.isDue(key, header.nextAt());
  }

  private static TreeHash expire(CommandContext context, ByteString key, TreeHash hash) {
    ExpiringFields fields = Objects.requireNonNull(hash.expiring());
    fields.expireUpTo(context.clockOf(key));
    if (fields.isInRoot()) {
      fields.removeExpired(Integer.MAX_VALUE);
    }
    context.expireFields(key, hash::save);
    // A hash that is written anew must not inherit the expiry of the one that has just ended.
    return hash.isEmpty() && !hash.incomplete() ? TreeHash.open(context, key) : hash;
  }

  /**
   * Applies backpressure to a command that has set so many deadlines. While most stored fields have
   * expired, it removes as many of those, so that writers cannot outrun {@link #reclaim}.
   */
  public static void limitBacklog(TreeHash hash, int newDeadlines) {
    ExpiringFields fields = hash.expiring();
    if (fields != null && fields.expired() > Math.max(TOLERATED_BACKLOG, hash.size())) {
      fields.removeExpired(newDeadlines);
    }
  }

  /** Does the work of removing about so many expired fields, and tells whether more are left. */
  public static boolean reclaim(CommandContext context, ByteString key, int count) {
    TreeHash hash = open(context, key);
    ExpiringFields fields = hash.expiring();
    if (fields == null || fields.expired() == 0 || hash.incomplete()) {
      return false;
    }
    boolean isRebuilt =
        fields.expired() > Math.max(count, hash.size())
            && fields.size() <= count
            && hash.size() <= (long) REBUILD_ADVANTAGE * count
            && hash.rebuild();
    if (!isRebuilt) {
      fields.removeExpired(count);
    }
    hash.save();
    return !isRebuilt && fields.expired() > 0;
  }
}
