package dev.flotilla.simulation.world;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Simulates directed links between endpoints (nodes and balancers), with configurable loss, delay
 * and partitions. The random choices for the Nth message on a link depend only on the seed, the
 * link and N.
 */
public final class SimulatedNetwork {
  /** Each link has separate streams for Raft, snapshots and clients. */
  public enum StreamKind {
    RAFT,
    BULK,
    CLIENT
  }

  private static final int PER_MILLION = 1_000_000;
  private static final long MAX_REPLAY_NANOS = 20_000_000_000L;

  /** TCP's minimum retransmission timeout. */
  private static final long RETRANSMISSION_NANOS = 200_000_000L;

  private static final class LinkState {
    long sent;
    long lastArrivalNanos;
  }

  private final Timeline timeline;
  private final DeterministicRandom random;
  private final Map<Long, LinkState> links = new HashMap<>();
  private final TreeSet<Long> cutLinks = new TreeSet<>();

  /** The packet loss of each endpoint. */
  private final Map<Integer, Integer> packetLossPercent = new TreeMap<>();

  /** Records which notable situations have occurred in this run. */
  private final CoverageMarks coverage;

  /**
   * The latency and bandwidth between sites (data centers). {@code transmit} returns how long a
   * message takes to cross, including queueing.
   */
  private final InterSiteLinks interSiteLinks;

  private LinkConditions conditions = LinkConditions.RELIABLE;
  private boolean healed;
  private long linkCutCount;
  private long connectionMessageCount;

  SimulatedNetwork(
      Timeline timeline,
      DeterministicRandom random,
      CoverageMarks coverage,
      InterSiteLinks interSiteLinks) {
    this.interSiteLinks = interSiteLinks;
    this.timeline = timeline;
    this.random = random;
    this.coverage = coverage;
  }

  public void setConditions(LinkConditions conditions) {
    this.conditions = conditions;
  }

  /** Drops all messages in one direction until {@link #restoreLink}, including those in flight. */
  public void cutLink(int from, int to) {
    cutLinks.add(pair(from, to));
    linkCutCount++;
  }

  /**
   * Sets the percentage of packets that an endpoint loses. A lost packet delays its message by one
   * retransmission.
   */
  public void setPacketLoss(int endpoint, int percent) {
    packetLossPercent.put(endpoint, percent);
  }

  public boolean losesPackets(int endpoint) {
    return packetLossPercent.getOrDefault(endpoint, 0) > 0;
  }

  public InterSiteLinks interSiteLinks() {
    return interSiteLinks;
  }

  public LinkConditions conditions() {
    return conditions;
  }

  /** Returns the number of messages that {@link #sendOverConnection} has sent. */
  public long connectionMessageCount() {
    return connectionMessageCount;
  }

  /** Returns how many times any link has been cut. */
  public long linkCutCount() {
    return linkCutCount;
  }

  public void restoreLink(int from, int to) {
    cutLinks.remove(pair(from, to));
  }

  /** Permanently heals all links, and cancels pending replays (late duplicates of old messages). */
  public void healPermanently() {
    cutLinks.clear();
    packetLossPercent.clear();
    interSiteLinks.heal();
    conditions = LinkConditions.RELIABLE;
    healed = true;
  }

  public boolean isLinkCut(int from, int to) {
    return cutLinks.contains(pair(from, to));
  }

  /** Sends a message that may be lost, duplicated or delayed. */
  void send(int from, int to, StreamKind kind, int bytes, Runnable delivery) {
    LinkState link = link(from, to, kind);
    long bits = nextBits(from, to, kind, link);
    if (occurs(bits, conditions.lossPerMillion())) {
      coverage.hitOnce(CoverageMark.MESSAGE_LOST);
      return;
    }
    deliver(from, to, link, bits, bytes, delivery);
    bits = DeterministicRandom.next(bits);
    if (occurs(bits, conditions.duplicatePerMillion())) {
      coverage.hitOnce(CoverageMark.MESSAGE_REPEATED);
      deliver(from, to, link, DeterministicRandom.next(bits), bytes, delivery);
    }
    bits = DeterministicRandom.next(bits);
    if (occurs(bits, conditions.replayPerMillion())) {
      coverage.hitOnce(CoverageMark.OLD_MESSAGE_REPLAYED);
      timeline.after(
          DeterministicRandom.below(DeterministicRandom.next(bits), MAX_REPLAY_NANOS),
          () -> {
            if (!healed) {
              arrive(from, to, delivery);
            }
          });
    }
  }

  /**
   * Sends over a connection: in order and once, unless the connection is reset.
   *
   * @param onReset called after the message arrived, if the connection is reset
   */
  public void sendOverConnection(int from, int to, int bytes, Runnable delivery, Runnable onReset) {
    connectionMessageCount++;
    LinkState link = link(from, to, StreamKind.CLIENT);
    long bits = nextBits(from, to, StreamKind.CLIENT, link);
    long at =
        Math.max(
            link.lastArrivalNanos,
            timeline.nowNanos()
                + delay(DeterministicRandom.next(bits))
                + retransmissionDelay(from, to, bits)
                + interSiteLinks.transmit(from, to, bytes));
    link.lastArrivalNanos = at;
    timeline.at(at, () -> arrive(from, to, delivery));
    if (occurs(bits, conditions.lossPerMillion())) {
      coverage.hitOnce(CoverageMark.MESSAGE_LOST);
      timeline.at(at, onReset);
    }
  }

  /**
   * Sends over a dedicated heartbeat connection. Such a connection gets a fair share of a congested
   * link between sites (data centers), so its messages do not queue.
   *
   * @param delivery receives whether a packet had to be retransmitted
   */
  public void sendHeartbeat(int from, int to, Consumer<Boolean> delivery) {
    long streamId = ~pair(from, to);
    long bits =
        random.longAt(streamId, links.computeIfAbsent(streamId, _ -> new LinkState()).sent++);
    long retransmitNanos = retransmissionDelay(from, to, bits);
    timeline.after(
        delay(bits) + retransmitNanos + interSiteLinks.oneWayNanos(from, to),
        () -> arrive(from, to, () -> delivery.accept(retransmitNanos > 0)));
  }

  private long retransmissionDelay(int from, int to, long bits) {
    if (packetLossPercent.isEmpty()) {
      return 0;
    }
    int percent = packetLossPercent.getOrDefault(from, 0) + packetLossPercent.getOrDefault(to, 0);
    return occurs(DeterministicRandom.next(~bits), percent * (PER_MILLION / 100))
        ? RETRANSMISSION_NANOS
        : 0;
  }

  private void deliver(int from, int to, LinkState link, long bits, int bytes, Runnable delivery) {
    long at =
        timeline.nowNanos()
            + delay(bits)
            + retransmissionDelay(from, to, bits)
            + interSiteLinks.transmit(from, to, bytes);
    if (conditions.ordered()) {
      at = Math.max(at, link.lastArrivalNanos);
      link.lastArrivalNanos = at;
    }
    timeline.at(at, () -> arrive(from, to, delivery));
  }

  private void arrive(int from, int to, Runnable delivery) {
    if (isLinkCut(from, to)) {
      coverage.hitOnce(CoverageMark.MESSAGE_LOST);
      return;
    }
    delivery.run();
  }

  private long delay(long bits) {
    long delay =
        conditions.delayNanos() + DeterministicRandom.below(bits, conditions.jitterNanos() + 1);
    long slow = DeterministicRandom.next(bits);
    return occurs(slow, conditions.slowPerMillion())
        ? delay + DeterministicRandom.below(DeterministicRandom.next(slow), conditions.slowNanos())
        : delay;
  }

  private static boolean occurs(long bits, int perMillion) {
    return perMillion > 0 && DeterministicRandom.toFraction(bits) * PER_MILLION < perMillion;
  }

  private LinkState link(int from, int to, StreamKind kind) {
    return links.computeIfAbsent(streamId(from, to, kind), key -> new LinkState());
  }

  private long nextBits(int from, int to, StreamKind kind, LinkState link) {
    return random.longAt(streamId(from, to, kind), link.sent++);
  }

  private static long streamId(int from, int to, StreamKind kind) {
    return pair(from, to) * StreamKind.values().length + kind.ordinal();
  }

  private static long pair(int from, int to) {
    return (long) from << 20 | to;
  }
}
