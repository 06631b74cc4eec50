package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;

/** What a collection remembers beyond its elements. An export carries it along with them. */
public interface CollectionHeader {
  ByteString encode();
}
