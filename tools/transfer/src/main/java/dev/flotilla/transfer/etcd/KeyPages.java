package dev.flotilla.transfer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** Reads a range of an etcd-compatible store in key order, in pages that adapt to the values. */
final class KeyPages {
  private static final int FIRST_PAGE_KEYS = 16;
  private static final int MAX_PAGE_KEYS = 1_000;
  private static final long PAGE_BYTES = 4 << 20;

  private final EtcdEndpoint store;
  private final RangeRequest.Builder request;
  private final Deque<KeyValue> keys = new ArrayDeque<>();
  private boolean more = true;
  private boolean wasCompacted;

  KeyPages(EtcdEndpoint store, RangeRequest.Builder range) {
    this.store = store;
    this.request = range.setLimit(FIRST_PAGE_KEYS);
  }

  /**
   * Returns whether the requested revision was compacted during the read, so that later pages came
   * from newer revisions.
   */
  boolean wasCompacted() {
    return wasCompacted;
  }

  /** Returns the next key, or null at the end. */
  @Nullable KeyValue next() throws CopyException, InterruptedException {
    while (keys.isEmpty() && more) {
      try {
        add(store.range(request));
      } catch (CopyException e) {
        if (e.isTooLarge() && request.getLimit() > 1) {
          request.setLimit(Math.max(1, request.getLimit() / 8));
        } else if (e.isCompacted() && request.getRevision() != 0) {
          request.clearRevision();
          wasCompacted = true;
        } else {
          throw e;
        }
      }
    }
    return keys.poll();
  }

  private void add(RangeResponse response) throws CopyException {
    keys.addAll(response.getKvsList());
    more = response.getMore();
    if (more && keys.isEmpty()) {
      throw new CopyException(store + " says that it has more keys, but sends none");
    }
    if (more) {
      long fitting = keys.size() * PAGE_BYTES / response.getSerializedSize();
      request
          .setKey(keys.getLast().getKey().concat(ByteString.copyFrom(new byte[1])))
          .setLimit(Math.clamp(Math.min(fitting, 4 * request.getLimit()), 1, MAX_PAGE_KEYS));
    }
  }
}
