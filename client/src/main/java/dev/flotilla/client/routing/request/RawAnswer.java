package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;

/** The result of a {@link RawRequest}. */
public sealed interface RawAnswer extends GroupAnswer permits RawAnswer.Answered, KvAnswer.Failed {

  /** The undecoded response, with the command's log index or a query's applied index. */
  record Answered(int group, long term, long index, ByteString result) implements RawAnswer {}
}
