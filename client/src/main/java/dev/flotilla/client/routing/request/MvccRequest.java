package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Query;

/** A request to a group with one ordered keyspace. */
public sealed interface MvccRequest {
  int group();

  /**
   * @param command without an identity: the router or the {@code CallOptions} supply one
   */
  record Execute(int group, Command command) implements MvccRequest {}

  /**
   * @param minIndex only for stale reads: the replica answers once it has applied this log index. A
   *     long poll passes the index of its last answer plus one, and repeats on timeout. 0 = at once
   * @param large whether the answer may have more than {@link KvRequest#INLINE_BYTES}. Only a few
   *     large reads may be in flight, so avoid them for concurrent long polls
   */
  record Read(int group, Query query, Consistency consistency, long minIndex, boolean large)
      implements MvccRequest {}
}
