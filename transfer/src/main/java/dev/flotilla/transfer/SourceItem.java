package dev.flotilla.transfer;

import com.google.protobuf.ByteString;

/** A key or a library of functions, as a {@link KeySource} returns it. */
public sealed interface SourceItem permits SourceKey, SourceItem.Library {
  /** The source code of a library of Redis functions. */
  record Library(ByteString code) implements SourceItem {}
}
