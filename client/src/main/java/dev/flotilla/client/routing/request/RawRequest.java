package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.common.task.BackgroundKind;
import org.jspecify.annotations.Nullable;

/** A request that is already encoded for a group's state machine, and is sent unchanged. */
public sealed interface RawRequest {
  int group();

  ByteString body();

  @Nullable BackgroundKind background();

  /** A command that is not deduplicated, and so must be idempotent. */
  record Command(int group, ByteString body, @Nullable BackgroundKind background)
      implements RawRequest {
    public Command(int group, ByteString body) {
      this(group, body, null);
    }
  }

  /** A query, {@code large} if its answer may exceed {@link KvRequest#SMALL_RESPONSE_BYTES}. */
  record Query(
      int group,
      ByteString body,
      Consistency consistency,
      boolean large,
      @Nullable BackgroundKind background)
      implements RawRequest {
    public Query(int group, ByteString body, Consistency consistency, boolean large) {
      this(group, body, consistency, large, null);
    }
  }
}
