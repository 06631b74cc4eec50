package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Query;

/** A request to a keyspace (an etcd-compatible MVCC store in one Raft group). */
public sealed interface MvccRequest {
  int group();

  /** A write, to which the client id and sequence number are added on sending. */
  record Execute(int group, Command command) implements MvccRequest {}

  /**
   * A query.
   *
   * @param minIndex the log index that a replica must have applied before it serves a stale read,
   *     or 0 to respond immediately. A long poll, which waits for the group's next change, passes
   *     the index of its last answer plus one, and repeats on timeout
   * @param large whether the answer may have more than {@link KvRequest#SMALL_RESPONSE_BYTES}. Only
   *     a few large reads may be in flight, so avoid them for concurrent long polls
   */
  record Read(int group, Query query, Consistency consistency, long minIndex, boolean large)
      implements MvccRequest {}
}
