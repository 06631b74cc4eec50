package dev.flotilla.simulation.faults;

/**
 * A fault that the simulator injects.
 *
 * @param atMillis the start time, relative to the start of the run
 * @param forMillis the duration, for the kinds that have one
 * @param node the affected node, or 0 for the leader of {@code group} at that moment
 * @param group the affected group
 * @param amount a parameter whose meaning depends on the {@link Kind}
 */
public record Fault(Kind kind, int atMillis, int forMillis, int node, int group, int amount) {

  /**
   * The kinds of faults, each with the meaning of {@link Fault#amount}. A move is a slot migration,
   * whose requests are called steps. The driver is the control loop that runs moves and other
   * topology changes, on the metadata group's leader.
   */
  public enum Kind {
    KILL,
    /** The machine loses power. With amount 1, its peers are not notified of closed connections. */
    POWER_LOSS,
    /**
     * The machine loses power in the middle of its work, at disk modification number {@code amount}
     * from now.
     */
    POWER_CUT_INSIDE,
    POWER_LOSS_OF_ALL,
    /** The process is suspended. */
    PAUSE,
    /**
     * The network splits in two. The bits of the amount assign each node and balancer to a side.
     */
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
    /** The network splits as for {@link #PARTITION}, but this node still reaches both sides. */
    BRIDGE,
    /** The node alternates between isolated and connected every {@code amount} milliseconds. */
    FLAPPING,
    /**
     * Messages are lost, duplicated, delayed and reordered. The amount is the severity, from 1 to
     * 100.
     */
    LINK_TROUBLE,
    /** The node's connections to other nodes break. */
    CONNECTION_BREAK,
    /** Each fsync takes {@code amount} milliseconds. */
    SLOW_DISK,
    /** Fsync number {@code amount} from now fails. */
    SYNC_FAILURE,
    /** Disk read number {@code amount} from now fails. */
    READ_FAILURE,
    /** The disk has only {@code amount} KiB of free space. */
    DISK_FULL,
    /** The machine restarts with an empty disk. */
    WIPE,
    /** The process is killed, and a bit of a file flips. */
    BIT_ROT,
    /** The wall clock jumps by {@code amount} seconds. */
    WALL_JUMP,
    /**
     * The balancer with index {@code node} is killed and restarted. With amount 1, the new process
     * has a wrong slot table for the duration.
     */
    BALANCER_RESTART,
    /**
     * An operator adds, removes or replaces a member; the amount selects the change and the member.
     */
    MEMBERS,
    /**
     * An operator requests a leadership transfer to node {@code amount}, or to the most up-to-date
     * node if the amount is 0.
     */
    TRANSFER,

    // The kinds below need the control plane: the metadata group and its driver.
    /**
     * An operator adds a group that gets a share of the slots. An odd amount instead cancels a
     * group's pending removal, if there is one.
     */
    ADD_GROUP,
    /** An operator adds a group that gets no slots. */
    ADD_EMPTY_GROUP,
    /** An operator removes a group; the amount selects it, and 0 is the newest. */
    REMOVE_GROUP,
    /**
     * An operator changes a group's weight, which determines its share of the slots. The amount
     * selects the group and the weight.
     */
    WEIGH_GROUP,
    /**
     * An operator drains and removes the node. With amount 1, the drain is cancelled after the
     * duration.
     */
    DRAIN_NODE,
    /**
     * A leader is killed at a step of a move. The amount encodes a {@link StepTarget}: the step,
     * and which of the groups involved is hit.
     */
    KILL_AT_STEP,
    /** A leader is isolated at a step of a move. The amount encodes a {@link StepTarget}. */
    ISOLATE_AT_STEP,
    /**
     * All nodes of a group lose power at a step of a move. The amount encodes a {@link StepTarget}.
     */
    POWER_LOSS_AT_STEP,
    /**
     * A group's responses to the balancers are dropped, starting at a step of a move. The amount
     * encodes a {@link StepTarget}.
     */
    ANSWERS_LOST_AT_STEP,
    /**
     * The disks of a move's destination group fill up after it imports its next page of records.
     */
    FULL_TARGET,
    /** Drops, delays or replays {@code amount} percent of the steps of moves. */
    STEP_TROUBLE,
    /** A second driver runs on the node. */
    SECOND_DRIVER,
    /**
     * The wall clocks of a majority of the group's nodes are off by {@code amount} milliseconds.
     */
    CLOCK_SKEW,
    /** Clients write to a slot of the next move as fast as they can. */
    SATURATED_SLOT,

    // The kinds below need the planner, which automatically places replicas and leaders.

    /**
     * The machine fails permanently if the cluster can tolerate the loss. Otherwise its process is
     * killed and later restarted.
     */
    DEATH,
    /** Like {@link #DEATH}, for all machines in the node's zone. */
    ZONE_DEATH,
    /** The next spare machine starts and joins the cluster. */
    JOIN,
    /** The process is suspended for three quarters of every 200 ms. */
    STUTTER,
    /** The node loses {@code amount} percent of its packets. */
    PACKET_LOSS,
    /** No balancer reaches the node. */
    NO_BALANCER,
    /** Each fsync on every node takes {@code amount} milliseconds. */
    ALL_DISKS_SLOW,
    /** The node's status reports are delayed by {@code amount} milliseconds. */
    LATE_REPORTS,
    /** Other programs use {@code amount} percent of the node's disk. */
    CROWDED_DISK,
    /** The driver's thread stalls while the rest of its node keeps running. */
    STALLED_DRIVER,
    /**
     * An operator pauses the node for maintenance. With amount 1, the node is also stopped
     * meanwhile.
     */
    MAINTENANCE,
    /** An operator pauses the planner. */
    PLACEMENT_PAUSED,
    /** An operator limits each node to {@code amount} replicas. */
    REPLICA_LIMIT,
    /**
     * An operator lowers the threshold for rebalancing by data size, so that even a run's small
     * data set triggers it.
     */
    BALANCE_BYTES,
    /** An operator makes the planner's cooldown between changes to a group longer than the run. */
    LONG_COOLDOWN,
    /**
     * The node's site (data center), including its balancers, is partitioned from all other sites.
     */
    SITE_CUT,
    /** The link between the node's site and the site number {@code amount} breaks. */
    SITE_LINK_CUT,
    /**
     * The links of the node's site lose most of their bandwidth, and their round trips take {@code
     * amount} milliseconds longer.
     */
    SITE_SLOW,
    /**
     * All machines of the node's site fail permanently, and replacements start after the duration.
     * If the cluster cannot tolerate the loss, the site is partitioned instead.
     */
    SITE_DEATH,

    // The kinds below need the agent, the process that takes backups.

    /**
     * The wall clocks of a majority of the group's nodes are permanently set {@code amount} hours
     * ahead.
     */
    CLOCKS_AHEAD,
    /**
     * A move is delayed before a step while the agent takes a consistent cut (one log position per
     * group). The amount selects the step.
     */
    CUT_AT_STEP,
    /** The backup storage rejects all calls. */
    TARGET_DOWN,
    /** The agent is killed after {@code amount} more writes to the backup storage. */
    AGENT_KILLED,
    /**
     * All nodes but one of a group are killed, as soon as that group acknowledges a write of {@code
     * WriteChain}, the client whose sequential writes verify backups.
     */
    MAJORITY_LOST,
    /**
     * The group's leader is disconnected from its followers, which notice immediately and elect
     * another. All other processes still reach the old leader, so two leaders respond for a while.
     */
    LEADER_DESERTED,
    /**
     * The agent's wall clock is off by {@code amount} days, which may be negative, for the
     * duration.
     */
    AGENT_CLOCK_WRONG,
    /** Each backup completed during the fault has a flipped bit until the fault ends. */
    BACKUPS_DAMAGED,

    // The kinds below need transactions.

    /**
     * The next process to reach a given transaction step is killed. The amount encodes a {@link
     * TxnStep}.
     */
    COORDINATOR_DIES,
    /** Like {@link #COORDINATOR_DIES}, but the process is only suspended. */
    COORDINATOR_STALLS,
    /**
     * Affects {@code amount} percent of transaction steps, which are delayed, or reported as having
     * an unknown outcome and then redelivered.
     */
    TXN_TROUBLE,
    /**
     * Each node runs a second lock resolver (the task that finishes abandoned transactions), which
     * treats locks as abandoned after only {@code amount} milliseconds.
     */
    HASTY_RESOLVERS,
    /**
     * Every Resolve (the request that releases a transaction's locks) is delayed, starting just
     * before the next move blocks access to its slots.
     */
    RESOLVES_HELD_IN_MOVE,
    /**
     * The free space of every disk drops into the reserve that is kept for commands that free
     * space.
     */
    DISKS_IN_RESERVE,

    // The kinds below need balancers with read caches.

    /** The process of balancer number {@code amount} is suspended. */
    BALANCER_PAUSE,

    /**
     * The node's storage engines report the {@code StorageError} with the ordinal {@code amount}.
     * Only the profile {@code STORAGE} has this kind.
     */
    ENGINE_ERROR;

    public boolean needsCaches() {
      return this == BALANCER_PAUSE;
    }

    public boolean needsTransactions() {
      return compareTo(COORDINATOR_DIES) >= 0 && compareTo(BALANCER_PAUSE) < 0;
    }

    public boolean needsBackups() {
      return compareTo(CLOCKS_AHEAD) >= 0 && compareTo(COORDINATOR_DIES) < 0;
    }

    public boolean needsPlanner() {
      return compareTo(DEATH) >= 0 && compareTo(CLOCKS_AHEAD) < 0;
    }

    public boolean needsControlPlane() {
      return compareTo(ADD_GROUP) >= 0 && compareTo(BALANCER_PAUSE) < 0;
    }
  }
}
