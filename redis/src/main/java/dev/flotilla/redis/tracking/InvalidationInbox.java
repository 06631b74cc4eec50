package dev.flotilla.redis.tracking;

import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.RespVersion;

/** A connection as the receiver of invalidations, its own or those that others redirect to it. */
public interface InvalidationInbox {

  Subscriber.Connection connection();

  RespVersion version();

  boolean isSubscriber();

  boolean isClosed();
}
