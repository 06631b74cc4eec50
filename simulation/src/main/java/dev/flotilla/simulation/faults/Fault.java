package dev.flotilla.simulation.faults;

/**
 * One injected fault.
 *
 * @param atMillis start time, relative to the start of the run
 * @param forMillis duration, for kinds that have one
 * @param node the target; 0 = the leader of {@code group} at that moment
 * @param group the affected group
 * @param amount a parameter of the kind; see {@link Kind}
 */
public record Fault(Kind kind, int atMillis, int forMillis, int node, int group, int amount) {

  /** The kinds of faults, with the meaning of {@link Fault#amount}. */
  public enum Kind {
    KILL,
    /** The machine loses power. With amount 1, its peers are not notified of closed connections. */
    POWER_LOSS,
    /** The machine loses power in the middle of a pass, at the Nth disk change (N = amount). */
    POWER_CUT_INSIDE,
    POWER_LOSS_OF_ALL,
    /** The process is suspended. */
    PAUSE,
    /** The network splits in two; the bits of the amount assign each endpoint to a side. */
    PARTITION,
    /** The node is cut off from all others. */
    ISOLATE,
    /**
     * Isolates a leader together with balancer number {@code amount}, which sends many writes. The
     * leader's log grows an uncommitted tail.
     */
    STRAND,
    /** Drops the node's inbound messages, or its outbound messages if amount is 1. */
    ONE_WAY,
    /**
     * The network splits in two, and only this node reaches both sides; bits as for a partition.
     */
    BRIDGE,
    /** The node alternates between isolated and connected every {@code amount} milliseconds. */
    FLAPPING,
    /** Messages are lost, repeated, delayed and reordered; amount = severity, 1 to 100. */
    LINK_TROUBLE,
    /** The node's connections to other nodes break. */
    CONNECTION_BREAK,
    /** Each sync of the disk takes amount milliseconds. */
    SLOW_DISK,
    /** The Nth sync from now fails (N = amount). */
    SYNC_FAILURE,
    /** The Nth read from now fails (N = amount). */
    READ_FAILURE,
    /** The disk has amount KiB of free space. */
    DISK_FULL,
    /** The machine comes back with an empty disk. */
    WIPE,
    /** The process is killed, and a bit of a file flips. */
    BIT_ROT,
    /** The wall clock jumps by amount seconds. */
    WALL_JUMP,
    /**
     * A balancer (node = its position) is killed and replaced. With amount 1, the replacement has a
     * wrong hash ring for a while.
     */
    BALANCER_RESTART,
    /**
     * An operator adds, removes or replaces a member; the amount selects the change and the member.
     */
    MEMBERS,
    /**
     * An operator requests a leadership transfer to a node (amount; 0 = the most up-to-date one).
     */
    TRANSFER,

    // The kinds below need a cluster with a control plane.
    /** An operator adds a group for keys, or with an odd amount keeps one that is draining. */
    ADD_GROUP,
    /** An operator adds a group that gets no slots. */
    ADD_EMPTY_GROUP,
    /** An operator removes a group; the amount selects it, and 0 is the newest. */
    REMOVE_GROUP,
    /** An operator changes a weight; the amount selects the group and the weight. */
    WEIGH_GROUP,
    /** An operator removes the node. With amount 1, the order is taken back. */
    DRAIN_NODE,
    /** A leader is killed at the next step of a move; the amount is a {@link StepTarget}. */
    KILL_AT_STEP,
    /** A leader is cut off at the next step of a move; the amount is a {@link StepTarget}. */
    ISOLATE_AT_STEP,
    /** All nodes of a group lose power at a step of a move; the amount is a {@link StepTarget}. */
    POWER_LOSS_AT_STEP,
    /**
     * From a step of a move on, the balancers get no answers; the amount is a {@link StepTarget}.
     */
    ANSWERS_LOST_AT_STEP,
    /** The disks of a move's target fill up at its next page. */
    FULL_TARGET,
    /** Amount percent of the steps of moves are dropped, delayed or replayed. */
    STEP_TROUBLE,
    /** A second driver runs on the node. */
    SECOND_DRIVER,
    /** The wall clocks of the group's nodes are off by amount milliseconds. */
    CLOCK_SKEW,
    /** Clients write to a slot of the next move as fast as they can. */
    SATURATED_SLOT,

    // The kinds below need the planner.

    /** The machine is gone for good, if the cluster can bear that. Otherwise it is killed. */
    DEATH,
    /** The same for all machines of the node's zone. */
    ZONE_DEATH,
    /** The next machine that has never run starts. */
    JOIN,
    /** The process is suspended for three quarters of every 200 ms. */
    STUTTER,
    /** The node loses amount percent of its packets. */
    PACKET_LOSS,
    /** No balancer reaches the node. */
    NO_BALANCER,
    /** Each sync of every disk takes amount milliseconds. */
    ALL_DISKS_SLOW,
    /** The node's status comes amount milliseconds late. */
    LATE_REPORTS,
    /** Other programs use amount percent of the node's disk. */
    CROWDED_DISK,
    /** The driver's thread stalls, while its node works. */
    STALLED_DRIVER,
    /** An operator pauses the node; with amount 1, the node is also stopped meanwhile. */
    MAINTENANCE,
    /** An operator pauses placement. */
    PLACEMENT_PAUSED,
    /** An operator allows amount replicas per node. */
    REPLICA_LIMIT,
    /** An operator lets the planner even out the few bytes that a run has. */
    BALANCE_BYTES,
    /** An operator sets a cooldown that is longer than the run. */
    LONG_COOLDOWN,
    /** The node's site is cut off from all others, with its balancers. */
    SITE_CUT,
    /** The link between the node's site and the site number {@code amount} breaks. */
    SITE_LINK_CUT,
    /** The round trips of the node's site take amount milliseconds more, and its links are thin. */
    SITE_SLOW,
    /**
     * All machines of the node's site are gone for good, and new ones start after the duration. If
     * the cluster cannot bear that, the site is cut off.
     */
    SITE_DEATH,

    // The kinds below need the backup service.

    /** The wall clocks of a majority of the group's nodes are amount hours ahead from now on. */
    CLOCKS_AHEAD,
    /** A move waits before a step until the agent has taken a cut; the amount selects the step. */
    CUT_AT_STEP,
    /** The backup's target refuses all calls. */
    TARGET_DOWN,
    /** The backup's agent is killed after its Nth write to the target (N = amount). */
    AGENT_KILLED,
    /** Of the group that acknowledges the chain's next write, all nodes but one are killed. */
    MAJORITY_LOST,
    /**
     * The group's leader loses its followers, who notice that at once. Everyone else reaches it, so
     * for a while two leaders answer.
     */
    LEADER_DESERTED,
    /** The wall clock of the backup's agent is amount days ahead, or behind, for the duration. */
    AGENT_CLOCK_WRONG,
    /** Each backup that is completed meanwhile has a flipped bit, until the fault ends. */
    BACKUPS_DAMAGED,

    // The kinds below need transactions.

    /** The next process that reaches a step is killed there; {@link TxnStep} gives the amount. */
    COORDINATOR_DIES,
    /** The same, but it is only suspended. */
    COORDINATOR_STALLS,
    /** Amount percent of the steps of transactions are delayed, or left in doubt and repeated. */
    TXN_TROUBLE,
    /** A second resolver on each node ends the locks that are amount milliseconds old. */
    HASTY_RESOLVERS,
    /** From just before the next move freezes its slots, every Resolve is held back. */
    RESOLVES_HELD_IN_MOVE,
    /** All disks have less room than their reserve. */
    DISKS_IN_RESERVE,

    // The kinds below are only for runs with caches.

    /** The process of balancer number {@code amount} is suspended. */
    BALANCER_PAUSE;

    public boolean needsCaches() {
      return compareTo(BALANCER_PAUSE) >= 0;
    }

    public boolean needsTransactions() {
      return compareTo(COORDINATOR_DIES) >= 0 && !needsCaches();
    }

    public boolean needsBackups() {
      return compareTo(CLOCKS_AHEAD) >= 0 && compareTo(COORDINATOR_DIES) < 0;
    }

    public boolean needsPlanner() {
      return compareTo(DEATH) >= 0 && compareTo(CLOCKS_AHEAD) < 0;
    }

    public boolean needsControlPlane() {
      return compareTo(ADD_GROUP) >= 0 && !needsCaches();
    }
  }
}
