package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Effect.SendTiming;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Runs the steps of a script on the Raft cores of one group and records everything that happens.
 *
 * <p>Messages are queued until a {@code deliver} step. Each appears in the transcript on arrival,
 * followed by its effects on the receiver. Disk writes complete immediately, and entries are
 * applied as soon as they are committed.
 */
final class Transcript {
  private static final long MILLIS = 1_000_000L;

  /** Long enough for a new leader to register the replicas. */
  private static final long SETTLE_NANOS = 200 * MILLIS;

  private static final int MAX_DELIVERIES = 1_000;

  private record Link(int from, int to) {}

  private record Packet(Message message, long incarnation) {}

  private final class Node {
    final int id;
    FakeLog disk;
    ReplicaIdentity identity;
    long applied;
    RaftCore core;

    Node(int id, Membership membership) {
      this.id = id;
      this.disk = new FakeLog(new SnapshotMeta(0, 0, membership));
      this.identity = ReplicaIdentity.of(id * 0x10L);
      this.core = start();
    }

    /** Seeded by the node's id: every run draws the same election timeouts. */
    RaftCore start() {
      return new RaftCore(
          id,
          RaftOptions.DEFAULT,
          new SplittableRandom(id),
          _ -> 0,
          new RaftCore.Recovered(disk.hardState, disk, applied, identity),
          nowNanos);
    }
  }

  private final SortedMap<Integer, Node> nodes = new TreeMap<>();
  private final Set<Link> cut = new HashSet<>();
  private final ArrayDeque<Packet> network = new ArrayDeque<>();
  private final List<String> lines = new ArrayList<>();
  private long nowNanos = 60_000 * MILLIS;
  private long requests;

  /** Runs one step; returns what happened, a line each. */
  List<String> run(String step) {
    lines.clear();
    String[] words = step.split(" ");
    Node node = words.length > 1 && words[1].startsWith("n") ? node(words[1]) : null;
    switch (words[0]) {
      case "group" -> {
        Membership membership = Membership.ofVoters(ids(words, 1));
        membership.voters().forEach(id -> nodes.put(id, new Node(id, membership)));
      }
      case "leader" -> {
        nowNanos = node.core.nextDeadlineNanos();
        step(node, new Input.Tick());
        deliver();
        pass(SETTLE_NANOS);
        lines.clear();
      }
      case "join" -> nodes.put(id(words[1]), new Node(id(words[1]), Membership.EMPTY));
      case "log" -> preload(node, Arrays.copyOfRange(words, 2, words.length));
      case "timeout" -> {
        nowNanos = Math.max(nowNanos, node.core.nextDeadlineNanos());
        step(node, new Input.Tick());
      }
      case "wait" -> pass(Long.parseLong(words[1]) * MILLIS);
      case "deliver" -> deliver();
      case "cut" -> cut.addAll(links(words));
      case "heal" -> cut.removeAll(links(words));
      case "replace-disk" -> replaceDisk(node);
      case "propose" ->
          step(node, new Input.Propose(++requests, 0, words[2].getBytes(StandardCharsets.UTF_8)));
      case "read" -> step(node, new Input.Read(++requests, false));
      case "transfer" -> step(node, new Input.TransferLeadership(id(words[2])));
      case "voters" -> change(node, Membership.ofVoters(ids(words, 2)));
      case "add" -> change(node, withLearner(node, id(words[2])));
      case "compact" -> step(node, new Input.Compact(node.applied));
      case "snapshot" -> snapshot(node, node(words[2]));
      default -> throw new IllegalArgumentException("no such step: " + step);
    }
    return List.copyOf(lines);
  }

  private static int id(String name) {
    return Integer.parseInt(name.substring(1));
  }

  private static TreeSet<Integer> ids(String[] words, int from) {
    return Arrays.stream(words)
        .skip(from)
        .map(Transcript::id)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the links between the two named nodes, or between the one named node and all others.
   */
  private List<Link> links(String... words) {
    List<Link> links = new ArrayList<>();
    int one = id(words[1]);
    for (int other : nodes.keySet()) {
      if (words.length == 2 || other == id(words[2])) {
        links.add(new Link(one, other));
        links.add(new Link(other, one));
      }
    }
    return links;
  }

  private Node node(String name) {
    Node node = nodes.get(id(name));
    return node == null ? new Node(id(name), Membership.EMPTY) : node;
  }

  /** Gives a node a log of entries with these terms, as if earlier leaders had left it there. */
  private void preload(Node node, String... terms) {
    List<Entry> entries = new ArrayList<>();
    for (String term : terms) {
      long index = entries.size() + 1L;
      byte[] payload = ("old" + index).getBytes(StandardCharsets.UTF_8);
      entries.add(new Entry(index, Long.parseLong(term), EntryKind.COMMAND, 0, payload));
    }
    node.disk.append(entries);
    node.disk.hardState = new HardState(entries.getLast().term(), HardState.NO_VOTE);
    node.core = node.start();
  }

  private void replaceDisk(Node node) {
    node.disk = new FakeLog(new SnapshotMeta(0, 0, Membership.EMPTY));
    node.identity = new ReplicaIdentity(node.identity.incarnation() + 1, true);
    node.applied = 0;
    node.core = node.start();
  }

  private Membership withLearner(Node leader, int newcomer) {
    Membership now = leader.core.status(nowNanos).membership();
    return new Membership(now.voters(), Set.of(), Set.of(newcomer), Set.of(), now.members())
        .with(new Member(newcomer, 0, "", true, 0));
  }

  private void change(Node node, Membership target) {
    Membership now = node.core.status(nowNanos).membership();
    Membership keeping =
        new Membership(
            target.voters(),
            Set.of(),
            target.learners(),
            Set.of(),
            target.members().isEmpty() ? now.members() : target.members());
    step(node, new Input.ChangeMembership(++requests, 0, keeping));
  }

  private void snapshot(Node from, Node to) {
    CoreStatus status = from.core.status(nowNanos);
    SnapshotMeta base =
        new SnapshotMeta(from.applied, from.disk.termAt(from.applied), status.membership());
    line("snapshot up to %d: n%d -> n%d", base.index(), from.id, to.id);
    step(to, new Input.SnapshotReceived(from.id, status.term(), base));
    step(from, new Input.SnapshotSent(to.id, true, base.index()));
  }

  /** Advances time, and ticks each node when its deadline is reached. */
  private void pass(long nanos) {
    long end = nowNanos + nanos;
    while (true) {
      Node next = null;
      for (Node node : nodes.values()) {
        if (next == null || node.core.nextDeadlineNanos() < next.core.nextDeadlineNanos()) {
          next = node;
        }
      }
      if (next == null || next.core.nextDeadlineNanos() > end) {
        nowNanos = end;
        return;
      }
      nowNanos = Math.max(nowNanos, next.core.nextDeadlineNanos());
      step(next, new Input.Tick());
      deliver();
    }
  }

  private void deliver() {
    for (int i = 0; !network.isEmpty(); i++) {
      if (i == MAX_DELIVERIES) {
        throw new AssertionError("the group does not come to rest");
      }
      int before = lines.size();
      Packet packet = network.remove();
      Message message = packet.message();
      boolean lost = cut.contains(new Link(message.from(), message.to()));
      line(
          "n%d -> n%d  %s%s",
          message.from(), message.to(), Wording.of(message), lost ? "  (lost)" : "");
      if (!lost) {
        step(nodes.get(message.to()), new Input.Receive(message, packet.incarnation()));
      }
      if (lines.size() == before + 1 && isRoutine(message)) {
        lines.removeLast();
      }
    }
  }

  /** Heartbeats without an effect are omitted, because they would flood the transcript. */
  private static boolean isRoutine(Message message) {
    return message instanceof Message.Heartbeat || message instanceof Message.HeartbeatReply;
  }

  private void line(String format, Object... values) {
    lines.add(format.formatted(values));
  }

  private void step(Node node, Input input) {
    List<Effect> effects = new ArrayList<>();
    node.core.step(nowNanos, input, effects::add);
    List<Message> afterDurable = new ArrayList<>();
    List<Input> next = new ArrayList<>();
    for (Effect effect : effects) {
      String words = Wording.of(effect);
      if (!words.isEmpty()) {
        line("    n%d %s", node.id, words);
      }
      switch (effect) {
        case Effect.Append append -> {
          node.disk.append(append.entries());
          Entry last = append.entries().getLast();
          next.add(new Input.LogDurable(last.index(), last.term()));
        }
        case Effect.PersistHardState persist -> {
          node.disk.hardState = persist.hardState();
          next.add(new Input.HardStateDurable(persist.hardState()));
        }
        case Effect.Send send -> {
          if (send.when() == SendTiming.IMMEDIATE) {
            network.add(new Packet(send.message(), node.identity.incarnation()));
          } else {
            afterDurable.add(send.message());
          }
        }
        case Effect.ApplyUpTo apply -> {
          for (Entry entry : node.core.entries(node.applied + 1, apply.index(), Long.MAX_VALUE)) {
            line("    n%d applies %s", node.id, Wording.of(entry));
          }
          node.applied = apply.index();
          next.add(new Input.Applied(apply.index()));
        }
        case Effect.InstallSnapshot install -> {
          node.disk.resetTo(install.base());
          node.applied = install.base().index();
          next.add(new Input.LogDurable(install.base().index(), install.base().term()));
          next.add(new Input.Applied(node.applied));
        }
        case Effect.Compacted compacted -> node.disk.compactTo(compacted.base());
        default -> {}
      }
    }
    afterDurable.forEach(message -> network.add(new Packet(message, node.identity.incarnation())));
    next.forEach(durable -> step(node, durable));
  }
}
