package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;

/**
 * The metadata that a collection stores in addition to its elements, such as a stream's last ID.
 * Exports include this metadata.
 */
public interface CollectionHeader {
  ByteString encode();
}
