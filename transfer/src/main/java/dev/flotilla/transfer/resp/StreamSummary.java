package dev.flotilla.transfer.resp;

import static dev.flotilla.transfer.resp.RedisReplies.integer;
import static dev.flotilla.transfer.resp.RedisReplies.item;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.TreeStream;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A parsed XINFO STREAM reply.
 *
 * @param header the stream's ids and counters. {@code entriesAdded} is negative before Redis 7.0,
 *     which has no counters
 * @param firstId the first entry's id, or null if the stream is empty
 */
record StreamSummary(
    StreamHeader header, long length, TreeStream.@Nullable Id firstId, boolean hasGroups) {
  static final StreamSummary NONE =
      new StreamSummary(
          new StreamHeader(TreeStream.Id.MIN, -1, TreeStream.Id.MIN),
          0,
          null,
          /* hasGroups= */ false);

  static StreamSummary of(Reply reply) {
    Map<String, Reply> fields = RedisReplies.fields(reply);
    Reply noId = Reply.bulk("0-0");
    return new StreamSummary(
        new StreamHeader(
            RedisReplies.streamId(fields.getOrDefault("last-generated-id", noId)),
            fields.get("entries-added") instanceof Reply.Int added ? added.value() : -1,
            RedisReplies.streamId(fields.getOrDefault("max-deleted-entry-id", noId))),
        integer(fields.getOrDefault("length", Reply.ZERO)),
        fields.get("first-entry") instanceof Reply.Array first && !first.items().isEmpty()
            ? RedisReplies.streamId(item(first, 0))
            : null,
        integer(fields.getOrDefault("groups", Reply.ZERO)) > 0);
  }

  boolean matches(StreamSummary other) {
    boolean hasCounters = header.entriesAdded() >= 0 && other.header.entriesAdded() >= 0;
    return length == other.length
        && Objects.equals(firstId, other.firstId)
        && (hasCounters
            ? header.equals(other.header)
            : header.lastId().equals(other.header.lastId()));
  }
}
