/*
 * A model of FLUSHDB, which dev.flotilla.kv.FlushSteps describes. Group 0 owns slot 0, and slot 1
 * may move to it from group 1. Each slot has one key. One flush runs beside a write, a transaction,
 * a read cache, the move and a restore. Its coordinator may stop at any step, and a copy of its
 * Prepare may come late.
 *
 * `truth` is the database as clients must see it: a flush empties it at the commit point.
 * Defining WITHOUT as the name of a rule removes that rule.
 *
 * The model leaves out listings, counters, quotas, watches and concurrent flushes.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  LOCK_BLOCKS_WRITES,
  LOCK_BLOCKS_READS,
  PREPARE_RESETS_CACHES,
  PREPARE_AWAITS_KEY_LOCKS,
  PREPARE_AVOIDS_HANDOVERS,
  LOCK_DELAYS_FREEZE,
  LOCK_DELAYS_SEAL,
  COMMIT_NEEDS_ALL_SLOTS,
  ABORT_FENCES_COMMIT,
  RESOLVE_COMPARES_NUMBERS,
  FORGET_AWAITS_RESOLVES,
  RESOLVER_ENDS_LOCKS,
  TOMBSTONE_HIDES_RECORDS,
  TOMBSTONE_MOVES_WITH_SLOT,
  SWEEP_SPARES_LATER_WRITES,
  TOMBSTONE_OUTLASTS_RECORDS,
  RESTORE_FOLLOWS_DECISION,
  RESTORE_FENCES_COMMIT,
  /* The phases of the move, of the transaction and of the coordinator. */
  IDLE, FROZEN, SEALED, ACTIVATED, MOVED, LOCKED, COMMITTED, ENDED
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

bool truth[2] = true;
byte revision[2] = 1, record[2] = 1, tombstone[2]; /* by slot; 0 is absent */
byte lock[2];                                      /* by group: the lock's number, or 0 */
byte numbers;                                      /* the last number given to a lock */
byte decided[2], restoredAt;                       /* in the primary slot */
bool hasDecision, fenced;

mtype move = IDLE, txn = IDLE, coordinator = IDLE;
byte prepared[2];                                  /* the numbers that the coordinator knows */
bool covered[2];
byte verdict[2];                                   /* the number that the resolver will send */
bool hasVerdict[2];
bool cached, cachedValue;                          /* a balancer's copy of slot 1 */
byte writesLeft = 1, latePreparesLeft = 1, restoresLeft = 1;

#define OWNS(g, s) \
  (s == 0 -> g == 0 : (g == 0 -> (move == ACTIVATED || move == MOVED) : move != MOVED))
#define IN_HANDOVER(g) \
  (move == SEALED || (g == 1 && (move == FROZEN || move == ACTIVATED)))
#define SERVER(s) ((s == 0 || move == ACTIVATED || move == MOVED) -> 0 : 1)
#define SERVED(s) (s == 0 || (move != FROZEN && move != SEALED))
#define KEY_LOCKED(s) (s == 1 && (txn == LOCKED || txn == COMMITTED))
#define OPEN(s, rule) (SERVED(s) && !KEY_LOCKED(s) && (!RULE(rule) || lock[SERVER(s)] == 0))
#define HIDDEN(s) (record[s] <= tombstone[s])
#define VISIBLE(s) (record[s] != 0 && !(RULE(TOMBSTONE_HIDES_RECORDS) && HIDDEN(s)))
#define MAY_PREPARE(g) (!RULE(PREPARE_AVOIDS_HANDOVERS) || !IN_HANDOVER(g))
#define DRAINED(g) (!RULE(PREPARE_AWAITS_KEY_LOCKS) || !(OWNS(g, 1) && KEY_LOCKED(1)))
#define IS_DECIDED(g) (hasDecision && lock[g] != 0 && lock[g] == decided[g])

#define WHEN(condition, statement) if :: condition -> statement :: else fi

inline store(s) {
  revision[s]++;
  record[s] = revision[s];
  WHEN(s == 1, cached = false)
}

inline hide(g, s) {
  WHEN(OWNS(g, s), revision[s]++; tombstone[s] = revision[s])
}

inline prepare(g) {
  if
  :: lock[g] == 0 ->
     numbers++;
     lock[g] = numbers;
     WHEN(RULE(PREPARE_RESETS_CACHES) && OWNS(g, 1), cached = false)
  :: else
  fi
}

inline resolve(g, number) {
  if
  :: lock[g] != 0 && number != 0 && (number == lock[g] || !RULE(RESOLVE_COMPARES_NUMBERS)) ->
     hide(g, 0);
     hide(g, 1)
  :: else
  fi;
  lock[g] = 0
}

/* The steps that concern one slot, or one group. */
#define STEPS(i) \
  :: writesLeft > 0 && OPEN(i, LOCK_BLOCKS_WRITES) -> writesLeft--; store(i); truth[i] = true \
  /* The sweep. */ \
  :: SERVED(i) && tombstone[i] != 0 && record[i] != 0 \
       && (HIDDEN(i) || !RULE(SWEEP_SPARES_LATER_WRITES)) -> record[i] = 0 \
  :: SERVED(i) && tombstone[i] != 0 \
       && (record[i] == 0 || !HIDDEN(i) || !RULE(TOMBSTONE_OUTLASTS_RECORDS)) -> tombstone[i] = 0 \
  /* The coordinator, which need not know every group. */ \
  :: coordinator == IDLE && prepared[i] == 0 && MAY_PREPARE(i) && (lock[i] == 0 || DRAINED(i)) \
       && !fenced -> \
     prepare(i); \
     if \
     :: DRAINED(i) -> \
        prepared[i] = lock[i]; \
        covered[0] = covered[0] || OWNS(i, 0); \
        covered[1] = covered[1] || OWNS(i, 1) \
     :: else \
     fi \
  :: coordinator == COMMITTED && lock[i] != 0 -> resolve(i, prepared[i]) \
  :: latePreparesLeft > 0 && prepared[i] != 0 && MAY_PREPARE(i) -> latePreparesLeft--; prepare(i) \
  /* The resolver, which may take a live coordinator for dead. */ \
  :: RULE(RESOLVER_ENDS_LOCKS) && lock[i] != 0 && !hasVerdict[i] -> \
     hasVerdict[i] = true; \
     verdict[i] = (hasDecision -> decided[i] : 0); \
     fenced = fenced || !hasDecision \
  :: hasVerdict[i] -> resolve(i, verdict[i]); hasVerdict[i] = false; verdict[i] = 0

active proctype cluster() {
  do
  :: atomic {
       if
       STEPS(0)
       STEPS(1)

       :: (coordinator == IDLE && (prepared[0] != 0 || prepared[1] != 0)
            && ((covered[0] && covered[1]) || !RULE(COMMIT_NEEDS_ALL_SLOTS))
            && (!fenced || !RULE(ABORT_FENCES_COMMIT))
            && (!RULE(RESTORE_FENCES_COMMIT)
                || ((prepared[0] == 0 || prepared[0] > restoredAt)
                    && (prepared[1] == 0 || prepared[1] > restoredAt)))) ->
          coordinator = COMMITTED;
          hasDecision = true;
          decided[0] = prepared[0];
          decided[1] = prepared[1];
          truth[0] = false;
          truth[1] = false
       :: coordinator != ENDED -> coordinator = ENDED; covered[0] = false; covered[1] = false
       :: hasDecision && (!RULE(FORGET_AWAITS_RESOLVES) || !(IS_DECIDED(0) || IS_DECIDED(1))) ->
          hasDecision = false;
          decided[0] = 0;
          decided[1] = 0

       /* A transaction that writes the key of slot 1, and commits in another database. */
       :: txn == IDLE && OPEN(1, LOCK_BLOCKS_WRITES) -> txn = LOCKED; cached = false
       :: txn == LOCKED -> txn = COMMITTED; truth[1] = true
       :: txn == LOCKED && SERVED(1) -> txn = ENDED
       :: txn == COMMITTED && SERVED(1) -> txn = ENDED; store(1)

       :: !cached && OPEN(1, LOCK_BLOCKS_READS) -> cached = true; cachedValue = VISIBLE(1)

       :: move == IDLE && (lock[1] == 0 || !RULE(LOCK_DELAYS_FREEZE)) ->
          move = FROZEN;
          cached = false
       :: move == FROZEN && (lock[0] == 0 || !RULE(LOCK_DELAYS_SEAL)) -> move = SEALED
       :: move == FROZEN || move == SEALED -> move = ENDED
       :: move == SEALED ->
          move = ACTIVATED;
          WHEN(!RULE(TOMBSTONE_MOVES_WITH_SLOT), tombstone[1] = 0)
       :: move == ACTIVATED -> move = MOVED

       /* A restore of the present cut into one group, which the coordinator may outlive. */
       :: restoresLeft > 0 ->
          restoresLeft--;
          WHEN(RULE(RESTORE_FOLLOWS_DECISION) && hasDecision,
               resolve(0, decided[0]); resolve(1, decided[1]));
          WHEN(txn == COMMITTED, store(1));
          WHEN(txn != IDLE, txn = ENDED);
          lock[0] = 0;
          lock[1] = 0;
          hasDecision = false;
          restoredAt = numbers;
          move = MOVED;
          cached = false
       :: else -> break
       fi;
       assert(!OPEN(0, LOCK_BLOCKS_READS) || VISIBLE(0) == truth[0]);
       assert(!OPEN(1, LOCK_BLOCKS_READS) || VISIBLE(1) == truth[1]);
       assert(!cached || cachedValue == truth[1])
     }
  od;
  assert(lock[0] == 0 && lock[1] == 0 && !hasDecision && tombstone[0] == 0 && tombstone[1] == 0)
}
