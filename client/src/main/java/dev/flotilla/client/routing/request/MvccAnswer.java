package dev.flotilla.client.routing.request;

import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.QueryResult;

/** The response from a keyspace (an etcd-compatible MVCC store in one Raft group). */
public sealed interface MvccAnswer extends GroupAnswer
    permits MvccAnswer.Executed, MvccAnswer.Read, KvAnswer.Failed {

  /**
   * The state machine executed the command, or refused it; the result's status says which.
   *
   * @param index the index of the command in the group's log
   */
  record Executed(int group, long term, long index, CommandResult result) implements MvccAnswer {}

  /**
   * The state machine answered the query, or refused it; the result's status says which.
   *
   * @param index the index up to which the replica had applied the group's log
   */
  record Read(int group, long term, long index, QueryResult result) implements MvccAnswer {}
}
