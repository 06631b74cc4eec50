package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvRequest.Consistency;

/** A request to a group in its state machine's own bytes, which the router does not read. */
public sealed interface RawRequest {
  int group();

  ByteString body();

  /** Has no session and may be applied more than once, so it must be idempotent. */
  record Command(int group, ByteString body) implements RawRequest {}

  /**
   * @param large whether the answer may have more than {@link KvRequest#INLINE_BYTES}
   */
  record Query(int group, ByteString body, Consistency consistency, boolean large)
      implements RawRequest {}
}
