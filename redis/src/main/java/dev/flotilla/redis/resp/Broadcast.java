package dev.flotilla.redis.resp;

import java.util.List;

/**
 * Messages for one of many receivers, who share them in memory. Two instances are equal if they
 * share the same payload.
 */
public final class Broadcast {
  private static final int WRAPPER_BYTES = 200;

  public final List<Reply> messages;
  public final long heapBytes;
  private final Object payload;

  /** Creates messages that all their receivers get as this same instance. */
  public Broadcast(List<Reply> messages) {
    this.messages = messages;
    this.payload = this;
    this.heapBytes = RespEncoder.heapBytes(RespVersion.RESP2, messages);
  }

  /** Creates a message that wraps the payload for one receiver. */
  public Broadcast(Reply message, Broadcast payload) {
    this.messages = List.of(message);
    this.payload = payload;
    this.heapBytes = payload.heapBytes + WRAPPER_BYTES;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // equal contents in two objects take memory twice
  public boolean equals(Object other) {
    return other instanceof Broadcast broadcast && broadcast.payload == payload;
  }

  @Override
  public int hashCode() {
    return System.identityHashCode(payload);
  }
}
