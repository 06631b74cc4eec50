package dev.flotilla.redis.zset;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.tree.TreeZSet.Scored;
import dev.flotilla.redis.view.CommandContext;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Helpers that return sorted set members and scores as a reply, or store them in a key. */
public final class ZSetResults {
  private ZSetResults() {}

  /** Converts negative zero to zero for storage, as Redis does in small sorted sets. */
  static double normalizeZero(double score) {
    return score + 0.0;
  }

  static Reply reply(@Nullable Double score) {
    return score == null ? Reply.NULL : Reply.real(score);
  }

  static Reply reply(List<Scored> members, boolean withScores) {
    List<Reply> items = new ArrayList<>(members.size() * (withScores ? 2 : 1));
    for (Scored scored : members) {
      items.add(Reply.bulk(scored.member()));
      if (withScores) {
        items.add(Reply.real(scored.score()));
      }
    }
    return withScores ? Reply.pairs(items) : Reply.array(items);
  }

  /** Replaces a key of any type with a sorted set of the members, and replies with their number. */
  public static Reply store(CommandContext context, ByteString key, List<Scored> members) {
    // A sorted set stores each member and its score twice, once in each of its two B+trees.
    context
        .limits()
        .checkWriteSize(
            2 * members.stream().mapToLong(scored -> scored.member().size() + Double.BYTES).sum());
    TreeZSet set = TreeZSet.replacing(context, key);
    for (Scored scored : members) {
      set.put(scored.member(), normalizeZero(scored.score()));
    }
    set.save();
    return Reply.integer(members.size());
  }
}
