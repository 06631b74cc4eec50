package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest.Consistency;

/**
 * A request that is already encoded for a group's state machine, and is sent to the group
 * unchanged.
 */
public sealed interface RawRequest {
  int group();

  ByteString body();

  /**
   * A command that is not deduplicated. It may be applied more than once, so it must be idempotent.
   */
  record Command(int group, ByteString body) implements RawRequest {}

  /**
   * A read-only request.
   *
   * @param large whether the answer may have more than {@link KvRequest#SMALL_RESPONSE_BYTES}
   */
  record Query(int group, ByteString body, Consistency consistency, boolean large)
      implements RawRequest {}
}
