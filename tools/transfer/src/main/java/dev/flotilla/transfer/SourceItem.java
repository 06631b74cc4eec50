package dev.flotilla.transfer;

import com.google.protobuf.ByteString;

/** An item that a {@link KeySource} returns: a key or a Redis function library. */
public sealed interface SourceItem permits SourceKey, SourceItem.Library {
  /** The source code of a library of Redis functions. */
  record Library(ByteString code) implements SourceItem {}
}
