package dev.flotilla.simulation.faults;

import dev.flotilla.raft.env.StorageError;
import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.world.Topology;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Generates the random faults of a simulation run. Each kind is disabled with probability one half,
 * and rates differ by orders of magnitude between runs (swarm testing, Groce et al., ISSTA 2012).
 * This technique also finds bugs that occur only when some other fault is absent.
 */
public record FaultPlanner(
    SplittableRandom random, Topology topology, int fromMillis, int toMillis) {
  /**
   * The minimum isolation of a leader that keeps receiving writes. Long enough for its log to grow
   * an uncommitted tail, and for the other nodes to elect a new leader.
   */
  private static final int MIN_ISOLATION_MILLIS = 300;

  /**
   * Generates the basic faults: those of the allowed kinds that need neither a control plane nor
   * balancers with read caches.
   */
  public List<Fault> generate(Set<Kind> allowed) {
    EnumSet<Kind> enabled = EnumSet.noneOf(Kind.class);
    for (Kind kind : Kind.values()) {
      if (kind.compareTo(Kind.ADD_GROUP) < 0 && random.nextBoolean() && allowed.contains(kind)) {
        enabled.add(kind);
      }
    }
    List<Fault> faults = new ArrayList<>();
    for (Kind kind : enabled) {
      // The rate ranges from about one fault per run to one every 300 ms.
      double perSecond = Math.pow(10, -1.3 + 1.8 * random.nextDouble());
      int maxCount =
          switch (kind) {
            case POWER_LOSS_OF_ALL, SYNC_FAILURE, READ_FAILURE, DISK_FULL, WIPE, BIT_ROT -> 6;
            default -> 60;
          };
      int count =
          Math.clamp(Math.round(perSecond * (toMillis - fromMillis) / 1_000.0), 1, maxCount);
      for (int i = 0; i < count; i++) {
        faults.add(generate(kind));
      }
    }
    faults.sort(Comparator.comparingInt(Fault::atMillis));
    return faults;
  }

  /**
   * Generates the faults for a cluster with a control plane. Only a fraction of the basic faults is
   * kept, because a slot migration needs three working groups: its source, its destination and the
   * metadata group.
   */
  public List<Fault> generateForControlPlane(Set<Kind> allowed) {
    int keptPercent = 10 * random.nextInt(3);
    List<Fault> faults = new ArrayList<>(generate(allowed));
    faults.removeIf(_ -> random.nextInt(100) >= keptPercent);
    // Always add or remove a group, so that there is a slot migration for the other faults to
    // disrupt.
    Kind first = random.nextBoolean() ? Kind.ADD_GROUP : Kind.REMOVE_GROUP;
    faults.add(new Fault(first, fromMillis + random.nextInt(1_500), 0, 0, 0, random.nextInt(100)));
    for (Kind kind : allowed) {
      if (kind.needsControlPlane() && random.nextBoolean()) {
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
          faults.add(generate(kind));
        }
      }
    }
    faults.sort(Comparator.comparingInt(Fault::atMillis));
    return faults;
  }

  /**
   * Generates the faults for a cluster with automatic replica placement. Most faults outlast the
   * placement timeouts, after which the cluster moves leaders and replicas off a faulty node. The
   * faults are few enough that the cluster can react between them.
   */
  public List<Fault> generateForPlacement(Set<Kind> allowed) {
    int keptPercent = 4 * random.nextInt(3);
    List<Fault> faults = new ArrayList<>(generate(allowed));
    faults.removeIf(_ -> random.nextInt(100) >= keptPercent);
    for (int node = topology.initialNodes(); node < topology.nodes(); node++) {
      faults.add(generate(Kind.JOIN));
    }
    List<Kind> longLastingKinds =
        List.of(Kind.KILL, Kind.PARTITION, Kind.SLOW_DISK, Kind.DISK_FULL);
    int percent = 10 + 10 * random.nextInt(3);
    for (Kind kind : allowed) {
      boolean isDeath = kind == Kind.DEATH || kind == Kind.ZONE_DEATH;
      if ((kind.needsControlPlane() || longLastingKinds.contains(kind))
          && random.nextInt(100) < (isDeath ? 40 : percent)) {
        Fault fault = generate(kind);
        int amount = kind == Kind.SLOW_DISK ? 110 + random.nextInt(60) : fault.amount();
        faults.add(
            new Fault(
                kind,
                fromMillis + random.nextInt((toMillis - fromMillis) * 2 / 3),
                1_000 + random.nextInt(7_000),
                fault.node(),
                fault.group(),
                amount));
      }
    }
    faults.sort(Comparator.comparingInt(Fault::atMillis));
    return faults;
  }

  /** Generates errors of the storage engines. Damage comes from {@link Kind#BIT_ROT} instead. */
  public List<Fault> generateForEngines() {
    List<Fault> faults = new ArrayList<>();
    for (StorageError error : EnumSet.complementOf(EnumSet.of(StorageError.DAMAGE))) {
      for (int left = 1 + random.nextInt(error.isTemporary() ? 6 : 1); left > 0; left--) {
        Fault fault = generate(Kind.ENGINE_ERROR);
        faults.add(
            new Fault(
                fault.kind(),
                fault.atMillis(),
                fault.forMillis(),
                fault.node(),
                fault.group(),
                error.ordinal()));
      }
    }
    return faults;
  }

  /** Generates the additional faults for a run whose clients send transactions. */
  public List<Fault> generateForTransactions() {
    List<Fault> faults = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      if (kind.needsTransactions() && random.nextInt(3) > 0) {
        int maxCount = kind == Kind.COORDINATOR_DIES ? 8 : 2;
        for (int left = 1 + random.nextInt(maxCount); left > 0; left--) {
          faults.add(generate(kind));
        }
      }
    }
    return faults;
  }

  /**
   * Generates the faults for a cluster that spans several sites (data centers). One fault always
   * makes a site unavailable, often for longer than all placement timeouts. {@code SITE_CUT}
   * partitions the site from the others, and {@code SITE_DEATH} destroys its machines.
   */
  public List<Fault> generateForSites(Set<Kind> allowed) {
    List<Fault> faults = new ArrayList<>();
    int percent = 15 * random.nextInt(4);
    for (Kind kind : allowed) {
      if (random.nextInt(100) < percent) {
        Fault fault = generate(kind);
        // Pick one of the initial nodes, because the other machines are spares that are not
        // running.
        int node = fault.node() == 0 ? 0 : 1 + fault.node() % topology.initialNodes();
        faults.add(
            new Fault(
                kind, fault.atMillis(), fault.forMillis(), node, fault.group(), fault.amount()));
      }
    }
    int at = fromMillis + random.nextInt(3_000);
    // Favor the first site, because it hosts the leaders.
    int node = random.nextBoolean() ? 1 : 1 + random.nextInt(topology.zones());
    Kind loss = random.nextBoolean() ? Kind.SITE_CUT : Kind.SITE_DEATH;
    faults.add(new Fault(loss, at, 500 + random.nextInt(toMillis - at - 500), node, 1, 0));
    // Start a slot migration shortly before the site fails. The amount is even, because an odd one
    // makes ADD_GROUP cancel a pending removal instead.
    Kind change = random.nextBoolean() ? Kind.ADD_GROUP : Kind.REMOVE_GROUP;
    faults.add(new Fault(change, at - random.nextInt(2_000), 0, 0, 0, 2 * random.nextInt(50)));
    faults.sort(Comparator.comparingInt(Fault::atMillis));
    return faults;
  }

  /**
   * Generates one fault. The amount is a parameter whose meaning depends on the kind; see {@link
   * Kind}. In the kinds' names, a step is a request of a move (slot migration), and "trouble" means
   * lost, delayed or duplicated messages. The driver is the control loop on the metadata group's
   * leader, and the agent is the backup process. Resolvers finish abandoned transactions, and hasty
   * ones abort transactions prematurely.
   */
  private Fault generate(Kind kind) {
    int at = fromMillis + random.nextInt(toMillis - fromMillis);
    int group = pick(topology.groups().keySet());
    // One in three faults hits the group's leader (node 0), because that has the larger effect.
    int node = random.nextInt(3) == 0 ? 0 : 1 + random.nextInt(topology.nodes());
    int duration =
        switch (kind) {
          // Isolates a leader together with a balancer that keeps writing.
          case STRAND -> MIN_ISOLATION_MILLIS + random.nextInt(3_500);
          // Disconnects a leader from its followers only.
          case LEADER_DESERTED -> 500 + random.nextInt(1_000);
          case STEP_TROUBLE, SECOND_DRIVER, CLOCK_SKEW, TARGET_DOWN -> 500 + random.nextInt(5_000);
          case AGENT_CLOCK_WRONG, BACKUPS_DAMAGED -> 2_000 + random.nextInt(5_000);
          case TXN_TROUBLE, HASTY_RESOLVERS -> 1_000 + random.nextInt(6_000);
          // The cooldown is the pause between automatic placement changes to a group.
          case LONG_COOLDOWN, SITE_LINK_CUT, SITE_SLOW -> 1_000 + random.nextInt(9_000);
          case COORDINATOR_STALLS, DISKS_IN_RESERVE -> 50 + random.nextInt(3_500);
          default -> duration();
        };
    int amount =
        switch (kind) {
          case POWER_LOSS, ONE_WAY, DRAIN_NODE, MAINTENANCE -> random.nextInt(2);
          // The number of disk modifications until the power fails.
          case POWER_CUT_INSIDE -> 1 + random.nextInt(40);
          // BRIDGE is a partition in which one node still reaches both sides.
          case PARTITION, BRIDGE -> random.nextInt(1 << topology.nodes() + topology.balancers());
          case STRAND -> random.nextInt(topology.balancers());
          case FLAPPING -> 20 + random.nextInt(400);
          case LINK_TROUBLE -> 1 + random.nextInt(random.nextBoolean() ? 10 : 100);
          case SLOW_DISK -> 1 + random.nextInt(random.nextBoolean() ? 20 : 3_000);
          case SYNC_FAILURE, READ_FAILURE -> 1 + random.nextInt(60);
          case DISK_FULL -> random.nextInt(64);
          case ENGINE_ERROR -> 0; // generateForEngines chooses the error
          case WALL_JUMP -> random.nextInt(-100_000, 100_000);
          case TRANSFER -> random.nextBoolean() ? 0 : pick(topology.members(group));
          case KILL_AT_STEP, ISOLATE_AT_STEP, POWER_LOSS_AT_STEP, ANSWERS_LOST_AT_STEP ->
              random.nextInt(StepTarget.COUNT);
          case STEP_TROUBLE -> 5 + random.nextInt(60);
          case CLOCK_SKEW -> random.nextInt(-400, 400);
          case PACKET_LOSS -> 3 + random.nextInt(10);
          case ALL_DISKS_SLOW -> 110 + random.nextInt(60);
          // The delay of a node's status reports, in milliseconds.
          case LATE_REPORTS -> 100 + random.nextInt(2_000);
          // The percentage of the disk that other programs use.
          case CROWDED_DISK -> 70 + random.nextInt(25);
          // The maximum number of replicas per node.
          case REPLICA_LIMIT -> 1 + random.nextInt(4);
          // Unlike KILL, DEATH is permanent. STUTTER suspends a node repeatedly, and NO_BALANCER
          // disconnects it from all balancers.
          case DEATH, ZONE_DEATH, JOIN, STUTTER, NO_BALANCER, STALLED_DRIVER -> 0;
          // BALANCE_BYTES triggers rebalancing by data size. TARGET_DOWN fails the backup storage.
          case PLACEMENT_PAUSED, BALANCE_BYTES, TARGET_DOWN, MAJORITY_LOST, LEADER_DESERTED -> 0;
          // The step at which a backup takes a consistent cut (one log position per group).
          case CUT_AT_STEP -> random.nextInt(MoveStep.values().length);
          // Wall-clock errors, in hours for the nodes and in days for the agent.
          case CLOCKS_AHEAD -> 1 + random.nextInt(2);
          case AGENT_CLOCK_WRONG -> random.nextBoolean() ? 30 : -30;
          case BACKUPS_DAMAGED -> 0;
          // Selects a step of two-phase commit, and whether the fault precedes or follows it.
          // ORDINARY excludes the steps of transactions that are too large for one log entry.
          case COORDINATOR_DIES, COORDINATOR_STALLS -> random.nextInt(TxnStep.ORDINARY_ENCODINGS);
          case TXN_TROUBLE -> 2 + random.nextInt(30);
          case HASTY_RESOLVERS -> random.nextInt(300);
          // The first kind delays the release of transactions' locks during a move. The second
          // reduces the free disk space below the reserved minimum.
          case RESOLVES_HELD_IN_MOVE, DISKS_IN_RESERVE -> 0;
          case SITE_LINK_CUT -> 1 + random.nextInt(topology.zones());
          case SITE_SLOW -> 20 + random.nextInt(400);
          case LONG_COOLDOWN, SITE_CUT, SITE_DEATH -> 0;
          // The number of writes to the backup storage until the kill.
          case AGENT_KILLED -> 1 + random.nextInt(12);
          // FULL_TARGET fills the disks of a move's destination group. SATURATED_SLOT floods a slot
          // of the next move with writes.
          case ADD_EMPTY_GROUP, FULL_TARGET, SECOND_DRIVER, SATURATED_SLOT -> 0;
          // MEMBERS changes a group's Raft membership, and WEIGH_GROUP its share of the slots.
          case BIT_ROT, MEMBERS, ADD_GROUP, REMOVE_GROUP, WEIGH_GROUP ->
              random.nextInt(Integer.MAX_VALUE);
          // WIPE restarts a node with an empty disk.
          case KILL, POWER_LOSS_OF_ALL, PAUSE, ISOLATE, CONNECTION_BREAK, BALANCER_RESTART, WIPE ->
              0;
          case BALANCER_PAUSE -> random.nextInt(topology.balancers());
        };
    if (kind == Kind.TRANSFER || kind == Kind.STRAND || kind == Kind.LEADER_DESERTED) {
      node = 0;
    }
    if (kind == Kind.BALANCER_RESTART) {
      node = random.nextInt(topology.balancers());
    }
    return new Fault(kind, at, duration, node, group, amount);
  }

  /** Returns a log-uniform duration from 10 ms to 5,000 ms, which is several election timeouts. */
  private int duration() {
    return (int) Math.round(Math.pow(10, 1 + 2.7 * random.nextDouble()));
  }

  private int pick(Set<Integer> from) {
    return from.stream().sorted().skip(random.nextInt(from.size())).findFirst().orElseThrow();
  }
}
