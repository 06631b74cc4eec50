package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import java.util.List;

/** The subscriptions at this balancer. Thread-safe. */
public interface Channels {
  /** The number of subscriptions that a message reaches, by name or by pattern. */
  long receivers(ByteString channel);

  /**
   * The number of subscriptions by this very name, with those last heard of from other balancers.
   */
  long subscribersEverywhere(ByteString channel, boolean isSharded);

  /** The channels that have subscriptions by name. */
  List<ByteString> names();

  /** The number of different patterns. */
  long patterns();

  long shardedSubscribers(ByteString channel);

  /** The sharded channels that have subscriptions. */
  List<ByteString> shardedNames();
}
