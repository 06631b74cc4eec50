package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A Redis database number and a key name, as Redis clients see them. */
record DatabaseKey(int database, ByteString name) {
  private static final int OVERHEAD_BYTES = 128;

  /** Estimates the heap size of this key as a map entry. */
  long heapBytes() {
    return (long) name.size() + OVERHEAD_BYTES;
  }

  static Map<Integer, List<ByteString>> byDatabase(Collection<DatabaseKey> keys) {
    return keys.stream()
        .collect(
            Collectors.groupingBy(
                DatabaseKey::database,
                TreeMap::new,
                Collectors.mapping(DatabaseKey::name, Collectors.toList())));
  }
}
