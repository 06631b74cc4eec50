package dev.flotilla.net;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/** A cache of gRPC channels to nodes, keyed by address and created on first use. Thread-safe. */
public final class ChannelCache implements AutoCloseable {
  private final Network network;

  // Guarded by this.
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private boolean closed;

  public ChannelCache(Network network) {
    this.network = network;
  }

  /** Returns the channel to an address. A failed one reconnects at once, without gRPC's backoff. */
  public ManagedChannel channelTo(String address) throws StatusException {
    ManagedChannel channel = getOrCreate(address);
    channel.resetConnectBackoff();
    return channel;
  }

  private synchronized ManagedChannel getOrCreate(String address) throws StatusException {
    if (closed) {
      throw Status.CANCELLED.asException();
    }
    try {
      return channels.computeIfAbsent(
          address,
          unused -> network.channelBuilder(NodeAddress.parse(address), network.nextLoop()).build());
    } catch (IllegalArgumentException e) {
      throw Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException();
    }
  }

  public synchronized void retainOnly(Collection<String> addresses) {
    Map<String, ManagedChannel> unwanted = new HashMap<>(channels);
    addresses.forEach(unwanted::remove);
    channels.keySet().removeAll(unwanted.keySet());
    unwanted.values().forEach(ManagedChannel::shutdown);
  }

  @Override
  public synchronized void close() {
    closed = true;
    channels.values().forEach(ManagedChannel::shutdownNow);
    channels.clear();
  }
}
