package dev.flotilla.common.range;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import java.util.Comparator;
import java.util.Optional;

/** The sort orders of etcd range requests. */
public final class RangeOrder {
  /** The order of keys: unsigned bytes. */
  public static final Comparator<ByteString> BYTES = ByteString.unsignedLexicographicalComparator();

  private RangeOrder() {}

  /** Returns a request's comparator, or empty for key order. An unknown sort target throws. */
  public static Optional<Comparator<KeyValue>> of(RangeRequest range) {
    Comparator<KeyValue> order =
        switch (range.getSortTarget()) {
          case KEY -> Comparator.comparing(KeyValue::getKey, BYTES);
          case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
          case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
          case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
          case VALUE -> Comparator.comparing(KeyValue::getValue, BYTES);
          case UNRECOGNIZED -> throw new IllegalArgumentException("no such sort target");
        };
    if (range.getSortOrder() == RangeRequest.SortOrder.DESCEND) {
      return Optional.of(order.reversed());
    }
    return range.getSortTarget() == RangeRequest.SortTarget.KEY
        ? Optional.empty()
        : Optional.of(order);
  }
}
