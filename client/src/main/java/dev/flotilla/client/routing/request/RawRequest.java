package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest.Consistency;

/** A request that is already encoded for a group's state machine, and is sent unchanged. */
public sealed interface RawRequest {
  int group();

  ByteString body();

  /** A command that is not deduplicated, and so must be idempotent. */
  record Command(int group, ByteString body) implements RawRequest {}

  /** A query, {@code large} if its answer may exceed {@link KvRequest#SMALL_RESPONSE_BYTES}. */
  record Query(int group, ByteString body, Consistency consistency, boolean large)
      implements RawRequest {}
}
