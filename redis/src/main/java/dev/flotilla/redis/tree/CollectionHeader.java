package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;

/** The metadata that a collection stores and exports besides its elements, like a last ID. */
public interface CollectionHeader {
  ByteString encode();
}
