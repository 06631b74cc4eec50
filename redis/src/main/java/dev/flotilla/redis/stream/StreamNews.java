package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.JobLimits;
import java.util.ArrayList;
import java.util.List;

/** The entries of one reply, which may be of several streams and together must fit into it. */
final class StreamNews {
  /**
   * A command that hands out entries stops after so many, or after these bytes, and the consumer's
   * next call gets the rest. An error would stop a consumer with a long backlog for good.
   */
  static final int MOST_DELIVERED = 10_000;

  static final long MOST_DELIVERED_BYTES = 16 << 20;

  private final List<Reply> pairs = new ArrayList<>();
  private final List<Reply> flat = new ArrayList<>();
  private long count;
  private long strings;
  private long bytes;
  private final JobLimits limits;

  StreamNews(JobLimits limits) {
    this.limits = limits;
  }

  /** Counts an entry, and gives its reply. */
  Reply entry(TreeStream.Item item) {
    List<ByteString> fields = item.fields();
    count++;
    strings += fields.size();
    bytes += item.payload().size();
    limits.requireElements(strings / 2, bytes);
    return Reply.array(StreamIds.reply(item.id()), Reply.bulks(fields));
  }

  /** The same for a pending entry that the stream no longer has. */
  Reply deleted(Id id) {
    count++;
    return Reply.array(StreamIds.reply(id), Reply.NULL_ARRAY);
  }

  Reply entries(List<TreeStream.Item> items) {
    List<Reply> entries = new ArrayList<>(items.size());
    for (TreeStream.Item item : items) {
      entries.add(entry(item));
    }
    return Reply.array(entries);
  }

  /** How many more a group may be given. Each stream gets at least one, so that none starves. */
  int room() {
    return (int) Math.max(1, MOST_DELIVERED - count);
  }

  long roomInBytes() {
    return MOST_DELIVERED_BYTES - bytes;
  }

  void add(ByteString key, Reply entries) {
    List<Reply> pair = List.of(Reply.bulk(key), entries);
    pairs.add(Reply.array(pair));
    flat.addAll(pair);
  }

  boolean isEmpty() {
    return flat.isEmpty();
  }

  /** All that was {@linkplain #add added}, by stream. */
  Reply reply() {
    return new Reply.Versioned(Reply.array(pairs), Reply.map(flat));
  }
}
