package dev.flotilla.kv;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.flotilla.testing.Fuzzer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Fuzzes protobuf messages in text format, which yields messages that parse but have unusual
 * contents.
 */
public final class FuzzedMessages {
  private FuzzedMessages() {}

  /** Returns a fuzzer of text-format inputs, which {@link #parsed} converts to messages. */
  public static Fuzzer texts(String name, List<? extends Message> examples) {
    Fuzzer fuzzer = Fuzzer.of(name).allow(TextFormat.ParseException.class);
    examples.forEach(example -> fuzzer.examples(example.toString()));
    return fuzzer;
  }

  /**
   * Converts a text-format message to its binary encoding.
   *
   * @throws TextFormat.ParseException if the text is not a valid message of this type
   */
  public static byte[] parsed(byte[] text, Message.Builder message)
      throws TextFormat.ParseException {
    TextFormat.merge(new String(text, StandardCharsets.UTF_8), message);
    return message.buildPartial().toByteArray();
  }
}
