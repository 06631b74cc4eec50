package dev.flotilla.raft.node;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.env.Transport;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory network that serializes, delays and may drop messages. Messages arrive only when
 * {@link #deliver} is called.
 */
public final class MemoryNetwork {
  private record Link(int from, int to) {}

  private record Packet(
      long atNanos, long sequence, int from, int to, long life, boolean bulk, byte[] bytes)
      implements Comparable<Packet> {
    @Override
    public int compareTo(Packet other) {
      int byTime = Long.compare(atNanos, other.atNanos);
      return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
    }
  }

  private final Clock clock;
  private final RandomGenerator random;
  private final Map<Integer, Port> ports = new TreeMap<>();
  private final PriorityQueue<Packet> packets = new PriorityQueue<>();
  private final Set<Link> cut = new HashSet<>();
  private final Set<Integer> missing = new HashSet<>();
  private final Map<Integer, Long> sent = new TreeMap<>();
  private final Map<Link, WideLink> wide = new LinkedHashMap<>();
  private long delayNanos = 200_000;
  private double loss;
  private double repetition;
  private long sequence;

  /** Called with the sender's id and each message, inside the sender's event-loop iteration. */
  BiConsumer<Integer, RaftMessage> beforeSending = (_, _) -> {};

  /** Selects the messages that are lost. */
  Predicate<RaftMessage> loses = _ -> false;

  public MemoryNetwork(Clock clock, RandomGenerator random) {
    this.clock = clock;
    this.random = random;
  }

  public Transport port(int node) {
    return new Port(node);
  }

  /** Returns the peers that the node last passed to {@code connect}. */
  SortedMap<Integer, String> contactsOf(int node) {
    Port port = ports.get(node);
    return port == null ? new TreeMap<>() : port.contacts;
  }

  void setFaults(double lossShare, double repetitionShare, long delay) {
    loss = lossShare;
    repetition = repetitionShare;
    delayNanos = delay;
  }

  /** Puts two nodes into different sites. */
  void span(int one, int other, long roundTripMillis, int megabits) {
    for (Link link : List.of(new Link(one, other), new Link(other, one))) {
      wide.put(link, new WideLink(roundTripMillis * 1_000_000, megabits, clock.nanoTime()));
    }
  }

  /** Messages between sites that a full queue has refused. */
  long overflows() {
    return wide.values().stream().mapToLong(WideLink::overflows).sum();
  }

  /** Makes {@code isConnected} permanently return false for this node. */
  void miss(int node) {
    missing.add(node);
  }

  void isolate(int node) {
    for (int other : ports.keySet()) {
      cut.add(new Link(node, other));
      cut.add(new Link(other, node));
    }
  }

  void heal() {
    cut.clear();
  }

  /** The node's process is gone: its connections break. */
  void drop(int node) {
    Port gone = ports.remove(node);
    if (gone != null) {
      ports.values().forEach(port -> port.receiver().onPeerDisconnected(node));
    }
  }

  /** Delivers what is due. */
  void deliver() {
    wide.forEach((link, way) ->
        way.carry(
            clock.nanoTime(),
            (stream, bytes) ->
                packets.add(
                    new Packet(
                        clock.nanoTime() + way.roundTripNanos / 2,
                        sequence++,
                        link.from(),
                        link.to(),
                        0,
                        stream == WideLink.Stream.BULK,
                        bytes))));
    while (!packets.isEmpty() && packets.peek().atNanos() <= clock.nanoTime()) {
      Packet packet = packets.remove();
      Port port = ports.get(packet.to());
      if (port == null || cut.contains(new Link(packet.from(), packet.to()))) {
        continue;
      }
      try {
        if (packet.bulk()) {
          port.receiver().onBulk(packet.from(), BulkMessage.parseFrom(packet.bytes()));
        } else {
          port.receiver().onMessages(packet.from(), MessageBatch.parseFrom(packet.bytes()));
        }
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError("what was sent cannot be read", e);
      }
    }
  }

  /** How many batches a node has sent, to anyone. */
  long sentBy(int node) {
    return sent.getOrDefault(node, 0L);
  }

  private boolean send(int from, int to, WideLink.Stream stream, byte[] bytes) {
    WideLink way = wide.get(new Link(from, to));
    if (way != null) {
      return way.offer(stream, bytes);
    }
    send(from, to, stream == WideLink.Stream.BULK, bytes);
    return true;
  }

  private void send(int from, int to, boolean bulk, byte[] bytes) {
    sent.merge(from, 1L, Long::sum);
    if (random.nextDouble() < loss) {
      return;
    }
    int copies = random.nextDouble() < repetition ? 2 : 1;
    for (int i = 0; i < copies; i++) {
      long delay = delayNanos / 2 + random.nextLong(delayNanos + 1);
      packets.add(new Packet(clock.nanoTime() + delay, sequence++, from, to, 0, bulk, bytes));
    }
  }

  private final class Port implements Transport {
    private final int node;
    private @Nullable Receiver receiver;
    private SortedMap<Integer, String> contacts = new TreeMap<>();

    Port(int node) {
      this.node = node;
    }

    Receiver receiver() {
      return java.util.Objects.requireNonNull(receiver);
    }

    @Override
    public void start(Receiver target) {
      receiver = target;
      ports.put(node, this);
    }

    @Override
    public void connect(SortedMap<Integer, String> peers) {
      contacts = peers;
    }

    @Override
    public boolean isConnected(int other) {
      return !missing.contains(other);
    }

    @Override
    public void send(int toNode, MessageBatch batch) {
      batch.getMessagesList().forEach(message -> beforeSending.accept(node, message));
      MessageBatch.Builder kept = batch.toBuilder().clearMessages();
      batch.getMessagesList().stream().filter(loses.negate()).forEach(kept::addMessages);
      MemoryNetwork.this.send(node, toNode, WideLink.Stream.MESSAGES, kept.build().toByteArray());
    }

    @Override
    public void sendPulse(int toNode, MessageBatch batch) {
      MemoryNetwork.this.send(node, toNode, WideLink.Stream.PULSES, batch.toByteArray());
    }

    @Override
    public long wanRttNanos(int other) {
      WideLink way = wide.get(new Link(node, other));
      return way == null ? 0 : way.roundTripNanos;
    }

    @Override
    public boolean sendBulk(int toNode, BulkMessage message) {
      return MemoryNetwork.this.send(node, toNode, WideLink.Stream.BULK, message.toByteArray());
    }

    @Override
    public void close() {
      ports.remove(node, this);
    }
  }
}
