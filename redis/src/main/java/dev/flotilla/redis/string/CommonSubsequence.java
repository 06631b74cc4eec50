package dev.flotilla.redis.string;

import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.READS_STRINGS;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.RedisLimit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * The LCS (longest common subsequence) command, using the bit-parallel algorithm of Crochemore,
 * Iliopoulos, Pinzon and Reid. In the usual dynamic-programming table, adjacent cells of a row
 * differ by at most one. A cell therefore needs only one bit, and one addition computes 64 cells.
 */
public final class CommonSubsequence {
  /** The maximum size of the table, which matches Redis's default limit. */
  private static final long MAX_CELLS = 1 << 27;

  /** A run of the subsequence that is contiguous in both strings, with its start offset in each. */
  private record Match(int inFirst, int inSecond, int length) {}

  private final byte[] first;
  private final byte[] second;
  private final int rowWords;

  /**
   * The table. Bit j of row i is clear if including byte j of the second string lengthens its LCS
   * with the first i bytes of the first string.
   */
  private final long[] rows;

  private CommonSubsequence(CommandContext context, ByteString first, ByteString second) {
    if ((first.size() + 1L) * (second.size() + 1L) > MAX_CELLS) {
      throw CommandError.limitExceeded(
          RedisLimit.OTHER,
          "ERR Insufficient memory, the product of the lengths for LCS may be at most "
              + MAX_CELLS);
    }
    if (first.size() + second.size() > 2L * context.maxValueBytes()) {
      // The copies, the table, and a bit mask for each byte value of the first string.
      context
          .limits()
          .checkWriteSize(
              first.size() * 9L + second.size() * (8L + 2L * Math.min(first.size(), 256)) / 8);
    }
    this.first = first.toByteArray();
    this.second = second.toByteArray();
    this.rowWords = Math.ceilDiv(second.size(), Long.SIZE);
    int words = (first.size() + 1) * rowWords;
    context.chargeWork((long) words * Long.BYTES);
    this.rows = new long[words];
    fill();
  }

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.STRING);
    api.define(
            "LCS key1 key2 [LEN] [IDX] [MINMATCHLEN min-match-len] [WITHMATCHLEN]",
            "Finds the longest common subsequence of two strings.")
        .keys(KeyPositions.FIRST_TWO)
        .traits(READONLY, READS_STRINGS)
        .runs(CommonSubsequence::run);
  }

  private static Reply run(CommandContext context, List<ByteString> arguments) {
    ByteString first = string(context, arguments.get(1));
    ByteString second = string(context, arguments.get(2));
    boolean onlyLength = false;
    boolean indexes = false;
    boolean withLengths = false;
    long minMatchLength = 0;
    Options options = new Options(arguments, 3);
    while (options.hasNext()) {
      switch (options.keyword()) {
        case "LEN" -> onlyLength = true;
        case "IDX" -> indexes = true;
        case "WITHMATCHLEN" -> withLengths = true;
        case "MINMATCHLEN" -> minMatchLength = options.integer();
        default -> throw Errors.syntax();
      }
    }
    if (onlyLength && indexes) {
      throw new CommandError("ERR If you want both the length and indexes, please just use IDX.");
    }
    List<Match> matches = new CommonSubsequence(context, first, second).matches();
    Reply length = Reply.integer(matches.stream().mapToLong(Match::length).sum());
    if (indexes) {
      Reply ranges = matchRanges(matches, minMatchLength, withLengths);
      return Reply.map(List.of(Reply.bulk("matches"), ranges, Reply.bulk("len"), length));
    }
    return onlyLength ? length : Reply.bulk(text(first, matches));
  }

  private static ByteString string(CommandContext context, ByteString key) {
    Item item = context.get(key);
    if (item != null && !item.knownType().isString()) {
      throw new CommandError("ERR The specified keys must contain string values");
    }
    return Objects.requireNonNullElse(StoredString.valueOf(context, key, item), ByteString.EMPTY);
  }

  private static ByteString text(ByteString first, List<Match> matches) {
    return ByteString.copyFrom(
        matches.reversed().stream()
            .map(match -> first.substring(match.inFirst, match.inFirst + match.length))
            .toList());
  }

  private static Reply matchRanges(List<Match> matches, long minMatchLength, boolean withLengths) {
    List<Reply> ranges = new ArrayList<>();
    for (Match match : matches) {
      if (match.length >= minMatchLength) {
        Reply firstRange = span(match.inFirst, match.length);
        Reply secondRange = span(match.inSecond, match.length);
        ranges.add(
            withLengths
                ? Reply.array(firstRange, secondRange, Reply.integer(match.length))
                : Reply.array(firstRange, secondRange));
      }
    }
    return Reply.array(ranges);
  }

  private static Reply span(long start, int length) {
    return Reply.array(Reply.integer(start), Reply.integer(start + length - 1));
  }

  private void fill() {
    // For each byte value of the first string, build a mask of its positions in the second.
    long[][] matchMasks = new long[256][];
    for (byte value : first) {
      if (matchMasks[value & 0xff] == null) {
        matchMasks[value & 0xff] = new long[rowWords];
      }
    }
    for (int j = 0; j < second.length; j++) {
      if (matchMasks[second[j] & 0xff] != null) {
        matchMasks[second[j] & 0xff][j / Long.SIZE] |= 1L << (j % Long.SIZE);
      }
    }
    Arrays.fill(rows, 0, rowWords, -1);
    for (int i = 0; i < first.length; i++) {
      long[] mask = matchMasks[first[i] & 0xff];
      long carry = 0;
      for (int word = 0; word < rowWords; word++) {
        long above = rows[i * rowWords + word];
        long added = above & mask[word];
        long sum = above + added + carry;
        carry = (added | (above & ~sum)) >>> (Long.SIZE - 1);
        rows[(i + 1) * rowWords + word] = sum | (above & ~added);
      }
    }
  }

  /**
   * Backtracks through the table, and returns the matches from last to first. Ties between equally
   * long subsequences are broken as in Redis.
   */
  private List<Match> matches() {
    List<Match> matches = new ArrayList<>();
    int i = first.length;
    int j = second.length;
    while (i > 0 && j > 0) {
      int end = i;
      while (i > 0 && j > 0 && first[i - 1] == second[j - 1]) {
        i--;
        j--;
      }
      if (i < end) {
        matches.add(new Match(i, j, end - i));
      } else if (lengthens(i, j - 1)) {
        i--;
      } else {
        j--;
      }
    }
    return matches;
  }

  private boolean lengthens(int row, int column) {
    return (rows[row * rowWords + column / Long.SIZE] & (1L << (column % Long.SIZE))) == 0;
  }
}
