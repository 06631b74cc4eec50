package dev.flotilla.redis.view;

import com.google.protobuf.ByteString;
import java.util.List;

/** A read-only view of pub/sub subscriptions. */
public interface Channels {
  /** Returns the number of channel and pattern subscriptions that this channel reaches. */
  long receivers(ByteString channel);

  /** Returns this exact channel's subscriptions at all balancers. */
  long clusterSubscribers(ByteString channel, boolean isSharded);

  /** Returns the channels that have subscriptions, ignoring patterns. */
  List<ByteString> names();

  /** Returns the number of distinct patterns that have subscriptions. */
  long patterns();

  long shardedSubscribers(ByteString channel);

  /** Returns the sharded channels that have subscriptions. */
  List<ByteString> shardedNames();
}
