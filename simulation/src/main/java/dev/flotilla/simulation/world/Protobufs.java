package dev.flotilla.simulation.world;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;

/** Parses and prints the messages of a run. */
public final class Protobufs {
  private Protobufs() {}

  /** The simulated network damages no bytes, so a message that cannot be parsed fails the run. */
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
