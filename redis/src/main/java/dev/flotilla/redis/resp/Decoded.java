package dev.flotilla.redis.resp;

import com.google.protobuf.ByteString;
import java.util.List;

/** What {@link RespDecoder} has found in a client's bytes. */
public sealed interface Decoded {
  /**
   * A whole command.
   *
   * @param words its name and arguments; never empty
   * @param heapBytes about what it takes in memory
   */
  record Words(List<ByteString> words, int heapBytes) implements Decoded {}

  /**
   * A command beyond the limits. It is refused at once, and the decoder skips the rest of it.
   *
   * @param firstWords the few words from its beginning that have arrived
   * @param byOneWord whether a single argument is too long, whatever the memory
   */
  record Oversized(Reply.Failure error, List<ByteString> firstWords, boolean byOneWord)
      implements Decoded {}

  /** Bytes that are not RESP. The connection gets the error and is closed. */
  record Malformed(Reply.Failure error) implements Decoded {}

  /**
   * A line of an HTTP request. A web page can make a browser send one whose body holds commands, so
   * the connection is closed at once.
   */
  record HttpLine() implements Decoded {}
}
