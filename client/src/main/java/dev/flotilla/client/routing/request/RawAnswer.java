package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;

/**
 * The result of a {@link RawRequest}, a command or query that the caller has already encoded for a
 * group's state machine.
 */
public sealed interface RawAnswer extends GroupAnswer permits RawAnswer.Answered, KvAnswer.Failed {

  /**
   * The state machine's response.
   *
   * @param index the command's log index, or for a query the replica's applied index
   * @param result the state machine's result, not decoded
   */
  record Answered(int group, long term, long index, ByteString result) implements RawAnswer {}
}
