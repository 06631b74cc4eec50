package dev.flotilla.client.routing.request;

import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.QueryResult;

/** The response from a keyspace (an etcd-compatible MVCC store in one Raft group). */
public sealed interface MvccAnswer extends GroupAnswer
    permits MvccAnswer.Executed, MvccAnswer.Read, KvAnswer.Failed {

  /** The state machine executed or refused the command at log index {@code index}. */
  record Executed(int group, long term, long index, CommandResult result) implements MvccAnswer {}

  /** The state machine answered or refused the query, having applied the log to {@code index}. */
  record Read(int group, long term, long index, QueryResult result) implements MvccAnswer {}
}
