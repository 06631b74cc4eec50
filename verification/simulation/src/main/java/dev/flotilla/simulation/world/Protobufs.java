package dev.flotilla.simulation.world;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;

/** Helpers for parsing and printing protobuf messages in the simulator. */
public final class Protobufs {
  private Protobufs() {}

  /**
   * Parses a message. The simulated network never corrupts bytes, so a parse error fails the run.
   */
  public static <T> T parse(Parser<T> parser, ByteString bytes) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new Violation("messages can be read", e.toString(), e);
    }
  }

  public static <T> T parse(Parser<T> parser, byte[] bytes) {
    return parse(parser, ByteString.copyFrom(bytes));
  }

  public static String oneLine(Message message) {
    return message.toString().replace('\n', ' ');
  }
}
