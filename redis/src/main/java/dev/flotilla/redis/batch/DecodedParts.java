package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The decoded form of the last few parts that a run wrote; see {@link DatabaseView#offerDecoded}.
 */
final class DecodedParts {
  /** Enough for the pages that one command changes in a collection's trees. */
  private static final int CAPACITY = 8;

  private record Entry(ByteString part, Object decoded) {}

  private final List<Entry> entries = new ArrayList<>();

  void add(ByteString part, Object decoded) {
    if (entries.size() == CAPACITY) {
      entries.removeFirst();
    }
    entries.add(new Entry(part, decoded));
  }

  @SuppressWarnings("ReferenceEquality") // Comparing the bytes would cost as much as decoding them.
  @Nullable Object take(ByteString part) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).part == part) {
        return entries.remove(i).decoded;
      }
    }
    return null;
  }
}
