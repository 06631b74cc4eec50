package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;

/** The result of a {@link RawRequest}. */
public sealed interface RawAnswer extends GroupAnswer permits RawAnswer.Answered, KvAnswer.Failed {

  /**
   * @param index of a command in the group's log; for a query, up to which the log was applied
   * @param result as the state machine gave it
   */
  record Answered(int group, long term, long index, ByteString result) implements RawAnswer {}
}
