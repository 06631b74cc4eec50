package dev.flotilla.redis.list;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.Pops;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.JobLimits;
import dev.flotilla.redis.view.KeyEvent;
import java.util.ArrayList;
import java.util.List;

/** Implements LINSERT, LREM and LPOS, which search a list by value, up to their last match. */
final class ListSearches {
  private static final long ALL = Long.MAX_VALUE;

  private ListSearches() {}

  static void register(CommandTable.Builder api) {
    api.define("LINSERT key (BEFORE | AFTER) pivot element", "Adds an element next to another.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.LINSERT))
        .runs(ListSearches::linsert);
    api.define("LREM key count element", "Removes the elements that equal the given one.")
        .traits(WRITE, notifies(KeyEvent.LREM))
        .runs(ListSearches::lrem);
    api.define(
            "LPOS key element [RANK rank] [COUNT num-matches] [MAXLEN len]",
            "Returns the positions of an element.")
        .traits(READONLY)
        .runs(ListSearches::lpos);
  }

  private static Reply linsert(CommandContext context, List<ByteString> arguments) {
    boolean after = Pops.isSecondKeyword(arguments.get(2), "BEFORE", "AFTER");
    TreeList list = TreeList.open(context, arguments.get(1));
    if (!list.exists()) {
      return Reply.ZERO;
    }
    List<Long> pivot =
        new Search(context.limits(), arguments.get(3), 0, 1).run(list, ALL, /* backwards= */ false);
    if (pivot.isEmpty()) {
      return Reply.integer(-1);
    }
    // requireValueWithinLimit() rejects an element that is too large.
    list.insert(
        pivot.getFirst() + (after ? 1 : 0),
        StoredCollection.requireValueWithinLimit(context, arguments.get(4)));
    list.save();
    return Reply.integer(list.size());
  }

  private static Reply lrem(CommandContext context, List<ByteString> arguments) {
    long count = Arguments.integer(arguments.get(2));
    TreeList list = TreeList.open(context, arguments.get(1));
    long maxMatches = count == 0 || count == Long.MIN_VALUE ? ALL : Math.abs(count);
    List<Long> found =
        new Search(context.limits(), arguments.get(3), 0, maxMatches).run(list, ALL, count < 0);
    // If a page was missing, the search is incomplete, and the command is rerun.
    if (!list.hasMissingPages()) {
      removeAll(list, count < 0 ? found : found.reversed());
      list.save();
    }
    return Reply.integer(found.size());
  }

  /** Removes the given positions, with one range removal for each run of consecutive positions. */
  private static void removeAll(TreeList list, List<Long> descending) {
    int next = 0;
    while (next < descending.size()) {
      long from = descending.get(next++);
      long to = from + 1;
      while (next < descending.size() && descending.get(next) == from - 1) {
        from--;
        next++;
      }
      list.removeRange(from, to);
    }
  }

  private static Reply lpos(CommandContext context, List<ByteString> arguments) {
    long rank = 1;
    long count = -1;
    long maxLength = 0;
    Options options = new Options(arguments, 3);
    while (options.hasNext()) {
      switch (options.keyword()) {
        case "RANK" ->
            rank = checkRank(Arguments.integer(options.next(), -Long.MAX_VALUE, Long.MAX_VALUE));
        case "COUNT" -> count = options.integer(0, ALL, "ERR COUNT can't be negative");
        case "MAXLEN" -> maxLength = options.integer(0, ALL, "ERR MAXLEN can't be negative");
        default -> throw Errors.syntax();
      }
    }
    TreeList list = TreeList.open(context, arguments.get(1));
    long skipped = Math.abs(rank) - 1;
    List<Long> found =
        new Search(
                context.limits(), arguments.get(2), skipped, count == 0 ? ALL : Math.max(1, count))
            .run(list, maxLength == 0 ? ALL : maxLength, rank < 0);
    if (count >= 0) {
      return Reply.array(found.stream().map(Reply::integer).toList());
    }
    return found.isEmpty() ? Reply.NULL : Reply.integer(found.getFirst());
  }

  private static long checkRank(long rank) {
    if (rank == 0) {
      throw new CommandError(
          "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or"
              + " use negative to start from the end of the list");
    }
    return rank;
  }

  private static final class Search {
    private final JobLimits limits;

    private final ByteString element;
    private final long maxMatches;
    private final List<Long> found = new ArrayList<>();
    private long toSkip;

    Search(JobLimits limits, ByteString element, long toSkip, long maxMatches) {
      this.limits = limits;
      this.element = element;
      this.toSkip = toSkip;
      this.maxMatches = maxMatches;
    }

    /** Searches at most {@code maxLength} elements, and returns the matches in search order. */
    List<Long> run(TreeList list, long maxLength, boolean backwards) {
      IndexRange range = new IndexRange(0, list.size()).take(maxLength, backwards);
      list.find(element, range.from(), range.to(), backwards, this::onMatch);
      return found;
    }

    private boolean onMatch(long index) {
      if (toSkip-- <= 0) {
        found.add(index);
        limits.checkElementLimits(found.size(), 0);
      }
      return found.size() < maxMatches;
    }
  }
}
