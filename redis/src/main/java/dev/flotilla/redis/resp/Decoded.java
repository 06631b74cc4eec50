package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import java.util.List;

/** A result of {@link RespDecoder}: either a complete command or a kind of invalid input. */
public sealed interface Decoded {
  /** A complete command: its name and arguments, which are never empty, and estimated memory. */
  record Command(List<ByteString> arguments, int heapBytes) implements Decoded {}

  /**
   * A command that exceeds a size limit. It is rejected at once, and the decoder skips its rest.
   *
   * @param firstArguments the first few arguments that have arrived, starting with the name
   * @param argumentTooLong whether a single argument exceeds the fixed size limit, which more
   *     memory would not raise
   */
  record Oversized(Reply.Failure error, List<ByteString> firstArguments, boolean argumentTooLong)
      implements Decoded {}

  /** Input that is not valid RESP. The error is sent, and the connection is closed. */
  record Malformed(Reply.Failure error) implements Decoded {}

  /**
   * A line of an HTTP request. A web page can make a browser send a request whose body contains
   * Redis commands, so the connection is closed immediately.
   */
  record HttpLine() implements Decoded {}
}
