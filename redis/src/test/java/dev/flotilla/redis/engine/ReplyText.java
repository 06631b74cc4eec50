package dev.flotilla.redis.engine;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.List;
import java.util.stream.Collectors;

/** A reply as one line, in the shape that it has in RESP2. */
public final class ReplyText {
  private ReplyText() {}

  public static String of(Reply reply) {
    return switch (Reply.forVersion(RespVersion.RESP2, reply)) {
      case Reply.Status status -> "+" + status.text().toStringUtf8();
      case Reply.Failure failure -> "-" + failure.text().toStringUtf8();
      case Reply.Int number -> ":" + number.value();
      case Reply.Bulk bulk -> bulk.value().isEmpty() ? "\"\"" : bulk.value().toStringUtf8();
      case Reply.Null none -> none == Reply.Null.ARRAY ? "nil[]" : "nil";
      case Reply.Array array ->
          array.items().stream().map(ReplyText::of).collect(Collectors.joining(", ", "[", "]"));
      case Reply other -> throw new AssertionError("RESP2 has no " + other);
    };
  }

  public static List<String> of(List<Reply> replies) {
    return replies.stream().map(ReplyText::of).toList();
  }
}
