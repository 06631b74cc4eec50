package dev.flotilla.redis.stream;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.JobLimits;
import java.util.ArrayList;
import java.util.List;

/** Builds one reply from the entries of one or more streams, within the job's memory limits. */
final class StreamReplyBuilder {
  private final List<Reply> resp2Pairs = new ArrayList<>();
  private final List<Reply> resp3MapItems = new ArrayList<>();
  private long namesAndValues;
  private long bytes;
  private final JobLimits limits;

  StreamReplyBuilder(JobLimits limits) {
    this.limits = limits;
  }

  /** Counts an entry towards the limits, and returns its reply. */
  Reply entry(TreeStream.Item item) {
    List<ByteString> fields = item.fields();
    namesAndValues += fields.size();
    bytes += item.payload().size();
    limits.checkElementLimits(namesAndValues / 2, bytes);
    return Reply.array(StreamIds.reply(item.id()), Reply.bulks(fields));
  }

  /** Counts a pending entry that has been deleted from the stream, and returns its reply. */
  Reply deletedEntry(Id id) {
    namesAndValues += 2;
    limits.checkElementLimits(namesAndValues / 2, bytes);
    return Reply.array(StreamIds.reply(id), Reply.NULL_ARRAY);
  }

  Reply entries(List<TreeStream.Item> items) {
    List<Reply> entries = new ArrayList<>(items.size());
    for (TreeStream.Item item : items) {
      entries.add(entry(item));
    }
    return Reply.array(entries);
  }

  void add(ByteString key, Reply entries) {
    List<Reply> pair = List.of(Reply.bulk(key), entries);
    resp2Pairs.add(Reply.array(pair));
    resp3MapItems.addAll(pair);
  }

  boolean isEmpty() {
    return resp3MapItems.isEmpty();
  }

  /** Returns the reply with all {@linkplain #add added} entries, grouped by stream. */
  Reply build() {
    return new Reply.Versioned(Reply.array(resp2Pairs), Reply.map(resp3MapItems));
  }
}
