package dev.flotilla.balancer.redis;

import dev.flotilla.balancer.admission.ConnectionBuffers;
import dev.flotilla.memory.MemoryPool.Reservation;
import dev.flotilla.redis.memory.ConnectionMemory;

/** Tells {@link ConnectionMemory} what the parts of a connection hold. */
record HeldMemory(
    RedisClient client,
    ConnectionQuota quota,
    CommandReader reader,
    ReplyWriter writer,
    ConnectionBuffers buffers)
    implements ConnectionMemory.Connection {
  @Override
  public long backlogBytes() {
    return reader.backlogBytes();
  }

  @Override
  public long commandBytes() {
    return reader.commandBytes();
  }

  @Override
  public long announcedBytes() {
    return reader.announcedBytes();
  }

  @Override
  public long retainedBytes() {
    return client.session.retainedBytes();
  }

  @Override
  public long replyBytes() {
    return writer.heapBytes() - writer.sharedBytes();
  }

  @Override
  public Reservation share() {
    return quota.permit().bodyMemory();
  }

  @Override
  public void onReserved(long largeInputBytes, long smallBytes) {
    client.session.setLargeInputBytes(largeInputBytes);
    buffers.setHeapBytes(reader.readAheadBytes() + smallBytes);
  }
}
