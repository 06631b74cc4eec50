package dev.flotilla.simulation.world;

/**
 * Coverage marks: situations that must occur in at least some simulation runs. A mark that is never
 * hit reveals a gap in the simulation. The names appear in the output of {@code flotilla simulate}.
 * In a name, "met" means "encountered", a pass is one iteration of a node's thread, and "meta" is
 * the metadata group.
 */
public enum CoverageMark {
  // Elections
  LEADER_ELECTED,
  CAMPAIGN_WITHOUT_MAJORITY,
  PRE_VOTE_REFUSED,
  VOTE_REFUSED,
  CANDIDATE_WITH_SHORTER_LOG,
  LEADER_DEPOSED,
  LEADER_WITHOUT_QUORUM_STEPPED_DOWN,
  TWO_LEADERS_OF_DIFFERENT_TERMS,
  GROUP_WITHOUT_LEADER_FOR_SECONDS,
  TERM_ABOVE_TWENTY,
  /** An idle group paused its heartbeats. */
  GROUP_QUIESCENT,
  // Replication
  APPEND_REFUSED,
  CONFLICT_TRUNCATED,
  LONG_TAIL_TRUNCATED,
  ENTRIES_OF_OLDER_TERM_COMMITTED,
  ENTRY_WITH_SEVERAL_COMMANDS,
  FOLLOWER_FAR_BEHIND,
  LOG_COMPACTED,
  SNAPSHOT_OFFERED,
  SNAPSHOT_RESUMED,
  SNAPSHOT_INSTALLED,
  SNAPSHOT_INSTALLED_OVER_LONGER_LOG,
  // Leadership transfer
  TRANSFER_ASKED_FOR,
  CAMPAIGN_BY_TRANSFER,
  // Disk and restarts
  NODE_RESTARTED,
  ALL_NODES_DOWN,
  POWER_LOST,
  POWER_CUT_INSIDE_A_PASS,
  UNSYNCED_ENTRIES_LOST,
  STATE_BEHIND_LOG_AT_START,
  LOG_OF_SEVERAL_SEGMENTS,
  START_FAILED,
  /** A node exited because of an I/O error. */
  EXIT_70,
  DISK_FULL_REFUSAL,
  /** A state machine could not apply an entry because the disk was full. */
  NO_ROOM_TO_APPLY,
  SLOW_DISK_COST_THE_LEADERSHIP,
  /** A node with lost or corrupt data rejoined its groups. */
  DAMAGED_REPLICA_WHOLE_AGAIN,
  DAMAGE_REFUSED_AT_START,
  /** A replica got a new incarnation, the random id that changes when its data is lost. */
  REPLICA_TOOK_ANOTHER_IDENTITY,
  // Membership changes
  MEMBERS_CHANGED,
  CHANGE_OF_MEMBERS_REFUSED,
  JOINT_MEMBERSHIP,
  LEADER_OUTSIDE_ITS_MEMBERSHIP,
  LEARNER,
  REMOVED_REPLICA_STILL_RUNNING,
  // Network
  MESSAGE_LOST,
  MESSAGE_REPEATED,
  OLD_MESSAGE_REPLAYED,
  // Requests. A session stores a client's responses by sequence number, to deduplicate retries.
  REDIRECTED,
  RETRIED,
  /** A client did not learn whether its command took effect. */
  COMMAND_UNKNOWN,
  COMMAND_REFUSED,
  LEADERSHIP_LOST_WITH_COMMANDS_OPEN,
  OVERLOADED,
  TIMED_OUT,
  BALANCER_RESTARTED,
  ANSWERED_FROM_SESSION,
  SESSION_EXPIRED,
  /** A different command with an already used sequence number was rejected. */
  REUSED_NUMBER_REFUSED,
  CLIENT_RETRY_APPLIED,
  COMPARE_SUCCEEDED,
  COMPARE_FAILED,
  COUNTER_ADDED,
  /** A delete or a TTL update returned the key's value. */
  VALUE_TAKEN,
  COUNTER_OUT_OF_BOUNDS,
  KEY_EXPIRED,
  READ_FOUND,
  READ_ABSENT,
  READ_AFTER_CHANGE_OF_LEADER,
  LEASE_READ_ANSWERED,
  /**
   * A watcher's long poll of the sharded store (the keys that are spread over groups by slot,
   * unlike the MVCC store's) returned.
   */
  CHANGES_AWAITED,
  /** A watcher requested changes that the replica no longer had. */
  CHANGES_FORGOTTEN,
  // The etcd-compatible MVCC store
  TRANSACTION_WROTE,
  TRANSACTION_REFUSED,
  STORE_LEASE_RENEWED,
  STORE_LEASE_ENDED,
  PAST_REVISION_READ,
  COMPACTED_REVISION_REFUSED,
  /** A watcher's long poll of the MVCC store returned. */
  NEWS_AWAITED,
  WATCH_OUTRUN_BY_COMPACTION,

  // Adding and removing groups and nodes. The driver is the control loop on the metadata group's
  // leader.
  REPLICA_OPENED_WHILE_RUNNING,
  REPLICA_DELETED,
  GROUP_ADDED,
  GROUP_REMOVED,
  EMPTY_GROUP_REMOVED,
  /** A group's weight, which determines its share of the slots, was changed. */
  WEIGHT_CHANGED,
  /** A group that was being removed became active again. */
  REMOVAL_REVERSED,
  /** An operator's change to the groups or nodes was rejected. */
  CHANGE_REFUSED,
  NODE_REMOVED,
  META_REPLICA_MOVED,
  TWO_DRIVERS,

  // Moves (slot migrations). The source freezes the slots, the target seals (verifies) its copy,
  // and the group that does not keep the slots trims (deletes) their records. A step is one request
  // of this protocol, and "hit" means that a fault was injected.
  MOVE_COMMITTED,
  MOVE_ABORTED,
  FROZEN_MOVE_ABORTED,
  SEALED_MOVE_ABORTED,
  PARALLEL_MOVES,
  /** A move was delayed because the two groups' clocks, by which keys expire, differed too much. */
  MOVE_WAITED_FOR_CLOCKS,
  /** The target could not seal its copy until its clock had reached the source's. */
  SEAL_WAITED_FOR_TIME,

  /** A slot migrated while clients flooded it with writes. */
  SATURATED_SLOT_MOVED,
  SLOT_MOVED_BACK,
  STEP_DROPPED,
  STEP_REPLAYED,
  STEP_OF_OLDER_MOVE_IGNORED,
  SOURCE_LEADER_HIT_AT_STEP,
  TARGET_LEADER_HIT_AT_STEP,
  META_LEADER_HIT_AT_STEP,
  POWER_LOST_IN_TRIM,
  TARGET_DISK_FULL,

  // Clients during moves.
  SLOT_MOVING_ANSWERED,
  RETRY_ANSWERED_BY_NEW_OWNER,
  UNSERVED_SLOT_READ,
  LIST_ACROSS_MOVE,
  /** A watch received consecutive changes of a key from different groups. */
  WATCH_FOLLOWED_KEY,
  WATCH_RESUMED,
  WATCH_MISSED_CHANGES,

  // Failure detection, and the steps of the planner, which places replicas and leaders. "Gone"
  // means destroyed. The planner evacuates leaders from degraded or paused nodes, repairs
  // (replaces) the voters of dead nodes, and drains those of nodes that are being removed.
  NODE_JOINED,
  NODE_GONE,
  ZONE_GONE,
  NODE_SUSPECT,
  NODE_DECLARED_DEAD,
  DEAD_NODE_CAME_BACK,
  DEGRADED_FOR_ITS_DISK,
  DEGRADED_FOR_PAUSES,
  DEGRADED_FOR_PACKET_LOSS,
  /** A node was marked degraded because no balancer reached it. */
  DEGRADED_WITHOUT_BALANCERS,
  LEADER_EVACUATED,
  VOTER_REPAIRED,
  VOTER_DRAINED,
  /** A voter was relocated to spread its group over more zones. */
  VOTER_SPREAD,
  REPLICA_BALANCED,
  LEADER_BALANCED,
  /** The planner changed a group's share of the slots. */
  SHARE_CHANGED,
  REPLICA_MOVE_GIVEN_UP,
  /** A safety limit blocked a step of the planner. */
  STEP_WAITED,
  /** The nodes' final replica and leader counts differed by at most one. */
  ENDED_WITHIN_ONE_OF_EVEN,

  // Backups. The agent (the backup process) writes checkpoints and an archive of the Raft logs to a
  // target (a storage location). A cut is a consistent set of log positions, one per group.
  /** An attempt to take a cut failed. */
  CUT_VOID,
  CUT_RESTORED_FROM_ARCHIVE,
  /** A cut that is not in the archive was rebuilt by replaying the groups' logs. */
  CUT_RESTORED_FROM_LOGS,
  ADDED_GROUP_RESTORED_FROM_ITS_LOG,

  CUT_WITH_FROZEN_SLOTS,
  CUT_WITH_CLOCKS_AN_HOUR_APART,
  /** The end of the archived logs was restored. */
  END_RESTORED,
  RESTORED_INTO_OTHER_GROUPS,
  /** A backup reused a stored object of an earlier backup. */
  OBJECT_SHARED,
  BACKUP_PRUNED,
  BACKUP_DAMAGED,
  AGENT_READ_A_WRONG_CLOCK,
  GAP_IN_ARCHIVE,
  TARGET_DOWN,
  AGENT_KILLED,
  /** A group's state was recovered from its only surviving replica. */
  SURVIVOR_RECOVERED,
  UNCOMMITTED_ENTRY_RECOVERED,

  // Batches
  BATCH_APPLIED,
  BATCH_ANSWERED_FROM_SESSION,
  /** One of several writes in a Raft command was not executed, and had to be resent separately. */
  WRITE_OF_BATCH_SKIPPED,

  // Two-phase commit on sharded keys. Commit stores a decision, Resolve releases the locks, and
  // Forget deletes the decision. A slot's fence rejects the Commit of an aborted attempt. DIED_AT
  // names the step at which the coordinator crashed.
  TXN_IN_ONE_GROUP,
  TXN_DECIDED,
  /** A Commit recorded a failed Prepare as the transaction's result. */
  FAILURE_OF_PREPARE_STORED,
  COMMIT_ANSWERED_FROM_SESSION,
  /** A retried transaction got the stored response of an earlier attempt. */
  ANSWER_OF_ANOTHER_ATTEMPT,
  /**
   * A request with one sequence number was sent through two routers (the components that send
   * requests to group leaders) concurrently.
   */
  NUMBER_AT_TWO_ROUTERS,
  TXN_OUTCOME_UNKNOWN,
  /** A read-only transaction acquired locks. */
  SNAPSHOT_TOOK_LOCKS,
  TXN_MET_LOCK,
  WRITE_MET_LOCK,
  READ_MET_LOCK,
  LIST_MET_LOCK,
  /** A read ignored a lock that was acquired after the read began. */
  READ_PASSED_LATER_LOCK,
  LOCKED_UNTIL_DEADLINE,
  TXN_STEP_CAME_LATE,
  PREPARE_MET_OWN_LOCK,
  LATE_PREPARE_LOCKED_AGAIN,
  /**
   * A delayed duplicate of a Prepare locked its keys again under a new lock number. The decision
   * does not list that number, so a Resolve dropped the lock.
   */
  LOCK_OF_ANOTHER_NUMBER_DROPPED,
  ATTEMPT_ABORTED,
  ABORT_FOUND_DECISION,
  COMMIT_FENCED,
  COORDINATOR_STALLED,
  DIED_AT_PREPARE,
  DIED_AT_COMMIT,
  DIED_AT_RESOLVE,
  DIED_AT_FORGET,
  DIED_AT_ABORT,
  /** The coordinator crashed at a read-only transaction's read of one group. */
  DIED_AT_SNAPSHOT,
  ATTEMPT_ENDED_ON_FULL_DISK,
  TXN_STEP_MET_MOVE,
  RESOLVE_MET_MOVE,
  LOCK_MOVED,
  DECISION_MOVED,
  FENCE_MOVED,
  CUT_WITH_LOCKS,
  COMMIT_REFUSED_AFTER_RESTORE,

  // Redis. Commands commit in optimistic batches. A claim reserves a key for one batch, so that
  // younger batches must wait. A copy is an entry of a client-side cache, and a part is a page of a
  // collection's B+tree.
  REDIS_CONFLICT,
  REDIS_YIELDED_TO_CLAIM,
  /** A group rejected a batch of Redis commands, which was retried in smaller batches. */
  REDIS_BATCH_SPLIT,
  REDIS_TIMEOUT,
  REDIS_REFUSED,
  REDIS_WATCH_BROKEN,
  REDIS_POP_WAITED,
  REDIS_MESSAGE_HEARD,
  REDIS_COPY_INVALIDATED,
  /** A client was told to drop its whole cache. */
  REDIS_COPIES_FORGOTTEN,
  PARTS_IN_MOVED_SLOT,
  PARTS_RESTORED,

  // Large transactions (two-phase locking with wait-die), run for large jobs (Redis commands). An
  // intent is a stored lock with a pending write, a header groups an attempt's intents in one slot,
  // and staged pages are stored before the commit.
  LARGE_TXN_DECIDED,
  LARGE_STEP_FENCED,
  LARGE_COMMIT_FENCED,
  LARGE_COMMIT_REFUSED_AFTER_RESTORE,
  LARGE_JOB_FINISHED_UNDER_WRITES,
  YOUNGER_ATTEMPT_DIED,
  /** A large transaction began to wait for a key's lock. */
  INTENT_QUEUED,
  WRITE_MET_INTENT,
  /** A key's TTL elapsed while a large transaction was removing that TTL. */
  KEY_DUE_UNDER_INTENT,
  NEW_PAGES_STAGED,
  EDITED_PAGES_STAGED,
  STAGED_PAGES_DROPPED,
  /** A Resolve processed only some of the intents, and left the rest to another request. */
  RESOLVE_LEFT_INTENTS,
  /**
   * An Abort was rejected because the lease that a large transaction renews while it runs was still
   * valid.
   */
  ABORT_MET_LEASE,
  LEASE_RAN_OUT,
  /** A delayed request recreated a header whose intents had already been applied. */
  LATE_STEP_CREATED_HEADER,
  /** A Resolve that would have rolled back a committed transaction had no effect. */
  STALE_ROLLBACK_IGNORED,
  INTENTS_MOVED,
  DIED_AT_LEASE,
  DIED_AT_LOCK,
  DIED_AT_STAGE,
  DIED_AT_LARGE_PREPARE,
  DIED_AT_LARGE_COMMIT,
  DIED_AT_LARGE_RESOLVE,

  // Quotas
  KEY_EVICTED,
  /** A key that was selected for eviction was not deleted. */
  VICTIM_SPARED,
  WRITE_BEYOND_QUOTA,
  /** A replica installed a Raft snapshot that contained a quota. */
  QUOTA_IN_SNAPSHOT,
  QUOTA_RESTORED,

  // Read caches. A roll call is a balancer's ReadIndex-style quorum check, which also reads the
  // journal (the log of invalidated keys) from a cursor.
  CACHE_HIT,
  CACHE_EMPTIED,
  /** The cache could not serve a read, and left it to the leader. */
  CACHE_PASSED_READ_ON,
  CACHED_READ_OF_SEVERAL_GROUPS,
  ROLL_CALL_INSIDE_A_PASS,
  ROLL_CALL_AT_DEPOSED_LEADER,
  ROLL_CALL_OF_JOINT_VOTERS,
  /** A voter's node replied with a different incarnation than the leader had reported. */
  ROLL_CALL_MET_ANOTHER_REPLICA,
  /** The invalidation log no longer reached back to a balancer's cursor. */
  CURSOR_OVERRUN,
  /** The leader restarted its invalidation log within one term. */
  JOURNAL_BEGUN_ANEW,
  /** A reply omitted a key's value, because the key was locked or its slot was not served. */
  KEY_LEFT_OUT_OF_ROLL_CALL,
  EXPIRED_KEY_CACHED_AS_ABSENT,
  MOVED_KEY_CACHED,
  CACHE_EMPTIED_BY_RESTORE,
  /**
   * A Redis write was computed from a possibly stale cached record, which its commit had to
   * validate.
   */
  GUESS_TAKEN,
  STALE_READ_ANSWERED,
  /** A connection that allows stale reads got an outdated value. */
  STALE_SESSION_READ_OLD_VALUE,
  /** A connection that allows stale reads incremented a counter with WATCH and MULTI. */
  STALE_SESSION_RAISED_BY_WATCH,

  /** A balancer has committed its unconditional writes in a turn. */
  TURN_ENDED,

  // Sites (data centers), which are ranked by preference for hosting leaders. A site is away while
  // it is partitioned or destroyed. "Judged" means that the cluster was stable enough for the
  // simulator to check the placement.
  /** The planner started a leadership transfer to a more preferred site. */
  LEADER_PREFERRED,
  SITE_CUT_OFF,
  LINK_BETWEEN_SITES_CUT,
  SITE_SLOWED,
  SITE_DESTROYED,
  MOVE_WHILE_SITE_AWAY,
  LEADERS_JUDGED_WHILE_SITE_AWAY,
  EVACUATION_JUDGED,
  /** A leadership was transferred to a node that had been unreachable. */
  PREFERRED_AFTER_RETURN,
  /** A step of the planner was blocked because it would give one site a majority. */
  STEP_WAITED_FOR_A_SITE;

  /** Returns whether hitting this mark requires an MVCC group. */
  public boolean needsMvcc() {
    return isBetween(TRANSACTION_WROTE, WATCH_OUTRUN_BY_COMPACTION);
  }

  /** Returns whether hitting this mark requires a cluster with a metadata group. */
  public boolean needsControlPlane() {
    return compareTo(REPLICA_OPENED_WHILE_RUNNING) >= 0;
  }

  /** Returns whether this mark is hit by an operator's changes to groups and nodes. */
  public boolean needsOperator() {
    return isBetween(REPLICA_OPENED_WHILE_RUNNING, WATCH_MISSED_CHANGES);
  }

  public boolean needsPlanner() {
    return isBetween(NODE_JOINED, ENDED_WITHIN_ONE_OF_EVEN);
  }

  public boolean needsBackups() {
    return isBetween(CUT_VOID, UNCOMMITTED_ENTRY_RECOVERED);
  }

  public boolean needsTransactions() {
    return isBetween(TXN_IN_ONE_GROUP, COMMIT_REFUSED_AFTER_RESTORE);
  }

  public boolean needsRedis() {
    return isBetween(REDIS_CONFLICT, PARTS_RESTORED);
  }

  public boolean needsLargeTransactions() {
    return isBetween(LARGE_TXN_DECIDED, DIED_AT_LARGE_RESOLVE);
  }

  public boolean needsQuotas() {
    return isBetween(KEY_EVICTED, QUOTA_RESTORED);
  }

  public boolean needsCaches() {
    return isBetween(CACHE_HIT, STALE_SESSION_RAISED_BY_WATCH);
  }

  public boolean needsSites() {
    return isBetween(LEADER_PREFERRED, STEP_WAITED_FOR_A_SITE);
  }

  private boolean isBetween(CoverageMark first, CoverageMark last) {
    return compareTo(first) >= 0 && compareTo(last) <= 0;
  }
}
