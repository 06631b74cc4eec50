package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.stream.GroupReferences.Policy;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandError;
import org.jspecify.annotations.Nullable;

/**
 * Parses and applies the options with which XADD and XTRIM remove a stream's oldest entries.
 * Approximate trimming ({@code ~}) removes whole <i>blocks</i>: the runs of entries that Redis
 * would store in one listpack node.
 */
final class Trimming {
  private static final long DEFAULT_LIMIT = 100L * TreeStream.BLOCK_ENTRIES;
  private static final long LONG_STREAM_ENTRIES = 100L * TreeStream.BLOCK_ENTRIES;
  private static final long SMALL_ENTRY_BYTES = 256;
  private static final long NOT_GIVEN = -1;

  private long maxLength = NOT_GIVEN;
  private @Nullable Id minId;

  private @Nullable Policy policy;

  private boolean approximate;
  private long limit = NOT_GIVEN;

  /** Consumes the next option if it is a trimming option, and returns whether it was. */
  boolean tryParseOption(Options options) {
    if (options.take("LIMIT", 1)) {
      limit = parseNonNegative(options.next(), "LIMIT");
    } else if (options.take("MAXLEN", 1)) {
      maxLength = parseNonNegative(threshold(options), "MAXLEN");
    } else if (options.take("MINID", 1)) {
      minId = StreamIds.parse(threshold(options), 0);
    } else if (policy == null && options.takeOneOf(Policy.ALL) instanceof Policy given) {
      policy = given;
    } else {
      return false;
    }
    return true;
  }

  private ByteString threshold(Options options) {
    if (hasStrategy()) {
      throw syntaxError("MAXLEN and MINID options at the same time are not compatible");
    }
    approximate = options.take("~", 1);
    if (!approximate) {
      options.take("=", 1);
    }
    return options.next();
  }

  /** Rejects invalid combinations of options, and a missing MAXLEN or MINID if required. */
  void validate(boolean required) {
    if (!hasStrategy() && limit > 0) {
      throw syntaxError("LIMIT cannot be used without specifying a trimming strategy");
    }
    if (!hasStrategy() && required) {
      throw syntaxError("XTRIM must be called with a trimming strategy");
    }
    if (limit != NOT_GIVEN && !approximate) {
      throw syntaxError("LIMIT cannot be used without the special ~ option");
    }
  }

  /**
   * Trims the stream, and returns the number of removed entries. If a page that is needed to count
   * them is not loaded yet, nothing is removed, and the command is rerun.
   */
  long apply(TreeStream stream, long entriesAdded) {
    if (!hasStrategy()) {
      return 0;
    }
    long count =
        minId == null ? stream.size() - maxLength : stream.countBelow(minId, /* orEqual= */ false);
    if (approximate) {
      if (canDefer(stream, count)) {
        return 0;
      }
      count = limit == 0 ? count : Math.min(count, limit == NOT_GIVEN ? DEFAULT_LIMIT : limit);
      // Only whole blocks are removed, so most XADDs to a capped stream do not rewrite its first
      // B+tree pages. As in Redis, ACKED and DELREF are exceptions: they look up each entry in the
      // consumer groups.
      boolean inBlocks = policy == null || policy == Policy.KEEPREF;
      if (inBlocks && count > 0 && count < stream.size() && !stream.hasMissingPages()) {
        count = stream.startOfBlock(count, entriesAdded);
      }
    }
    if (count <= 0 || stream.hasMissingPages()) {
      return 0;
    }
    if (policy == Policy.ACKED) {
      return removeAcknowledged(stream, count);
    }
    if (policy == Policy.DELREF) {
      new GroupReferences(stream).removeForOldest(count);
    }
    stream.removeRange(0, count);
    return count;
  }

  private long removeAcknowledged(TreeStream stream, long count) {
    long end = minId == null ? stream.size() : stream.countBelow(minId, /* orEqual= */ false);
    // The search skips unacknowledged entries. Approximate trimming gives up after about this many,
    // and removes only what it has found by then.
    long maxSkipped = approximate ? DEFAULT_LIMIT : Long.MAX_VALUE;
    long removed = 0;
    for (IndexRange range :
        new GroupReferences(stream).unreferenced(count, end, maxSkipped).reversed()) {
      stream.removeRange(range.from(), range.to());
      removed += range.to() - range.from();
    }
    return removed;
  }

  /**
   * Returns whether approximate trimming can be deferred. Searching for a block boundary reads the
   * block's entries, which doubles the cost of an XADD if they are small and thus many. A long
   * stream, such as BullMQ's event stream, is therefore trimmed only once it exceeds its limit by a
   * full block (at most one percent), so that most XADDs skip the search.
   */
  private static boolean canDefer(TreeStream stream, long excess) {
    return excess < TreeStream.BLOCK_ENTRIES
        && stream.size() > LONG_STREAM_ENTRIES
        && stream.bytes() <= SMALL_ENTRY_BYTES * stream.size();
  }

  private boolean hasStrategy() {
    return maxLength != NOT_GIVEN || minId != null;
  }

  private static long parseNonNegative(ByteString argument, String option) {
    long value = Arguments.integer(argument);
    if (value < 0) {
      throw new CommandError("ERR The " + option + " argument must be >= 0.");
    }
    return value;
  }

  private static CommandError syntaxError(String reason) {
    return new CommandError("ERR syntax error, " + reason);
  }
}
