package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import java.util.List;

/** A read-only view of this balancer's pub/sub subscriptions. Thread-safe. */
public interface Channels {
  /** Returns the number of channel and pattern subscriptions that this channel reaches. */
  long receivers(ByteString channel);

  /** Returns this exact channel's subscriptions, with those last reported by other balancers. */
  long clusterSubscribers(ByteString channel, boolean isSharded);

  /** Returns the channels that have subscriptions, ignoring patterns. */
  List<ByteString> names();

  /** Returns the number of distinct patterns that have subscriptions. */
  long patterns();

  long shardedSubscribers(ByteString channel);

  /** Returns the sharded channels that have subscriptions. */
  List<ByteString> shardedNames();
}
