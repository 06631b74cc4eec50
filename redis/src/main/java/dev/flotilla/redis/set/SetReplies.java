package dev.flotilla.redis.set;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.tree.Slice;
import java.util.Comparator;
import java.util.List;

/**
 * Orders set members for replies. Redis happens to return a small set of integers in ascending
 * order, and applications rely on that.
 */
final class SetReplies {
  private static final int MAX_INTSET_ENTRIES = 512;

  private SetReplies() {}

  static Reply reply(List<ByteString> members) {
    return Reply.set(ordered(members).stream().map(member -> Reply.bulk(member)).toList());
  }

  /** Orders one page of an SSCAN. */
  static Slice<ByteString> ordered(Slice<ByteString> slice) {
    return new Slice<>(slice.cursor(), ordered(slice.items()));
  }

  private static List<ByteString> ordered(List<ByteString> members) {
    if (members.size() > MAX_INTSET_ENTRIES
        || members.stream().anyMatch(member -> Integers.parse(member).isEmpty())) {
      return members;
    }
    return members.stream()
        .sorted(Comparator.comparingLong(member -> Integers.parse(member).orElseThrow()))
        .toList();
  }
}
