package dev.flotilla.transfer.resp;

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
 * @param hasGroups false only if the server has counted no consumer groups. Kvrocks has no count
 * @param hasProducers whether the stream remembers IDs of XADD IDMP
 */
record StreamSummary(
    StreamHeader header,
    long length,
    TreeStream.@Nullable Id firstId,
    boolean hasGroups,
    boolean hasProducers) {
  static final StreamSummary NONE =
      new StreamSummary(
          new StreamHeader(TreeStream.Id.MIN, -1, TreeStream.Id.MIN),
          0,
          null,
          /* hasGroups= */ false,
          /* hasProducers= */ false);

  /** Parses a reply, or returns null if it lacks the last id or the length. */
  static @Nullable StreamSummary of(Reply reply) {
    Map<String, Reply> fields = RedisReplies.fields(reply);
    Reply lastId = fields.get("last-generated-id");
    if (lastId == null || !(fields.get("length") instanceof Reply.Int length)) {
      return null;
    }
    Reply noId = Reply.bulk("0-0");
    return new StreamSummary(
        new StreamHeader(
            RedisReplies.streamId(lastId),
            fields.get("entries-added") instanceof Reply.Int added ? added.value() : -1,
            RedisReplies.streamId(fields.getOrDefault("max-deleted-entry-id", noId))),
        length.value(),
        fields.get("first-entry") instanceof Reply.Array first && !first.items().isEmpty()
            ? RedisReplies.streamId(item(first, 0))
            : null,
        !Reply.ZERO.equals(fields.get("groups")),
        fields.get("iids-tracked") instanceof Reply.Int ids && ids.value() > 0);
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
