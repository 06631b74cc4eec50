package dev.flotilla.kv.state;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Parses protobuf messages from clients without copying their byte fields. */
public final class Messages {
  private Messages() {}

  /** Returns null if the bytes are malformed. The message aliases the array: do not change it. */
  public static <M> @Nullable M parse(Parser<M> parser, byte[] bytes) {
    CodedInputStream input = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    input.enableAliasing(true);
    try {
      M message = parser.parseFrom(input);
      input.checkLastTagWas(0);
      return message;
    } catch (IOException e) {
      return null;
    }
  }
}
