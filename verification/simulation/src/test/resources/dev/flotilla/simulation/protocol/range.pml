/*
 * A model of range locks, which dev.flotilla.kv.RangeSteps describes, in the cluster of flush.pml.
 * Group 0 owns slot 0, and slot 1 may move to it from group 1. Each slot has one key, and that of
 * slot 0 has a deadline. One holder lists both keys, or only that of slot 1, as for a hash tag. It
 * runs beside a write, a large transaction, a flush, readers, the move and a restore. It may stop
 * at any step, a lease may end at any step, and a copy of its Lock may come late.
 *
 * `truth` is the database as clients must see it. A key that is due leaves it when somebody first
 * sees the key absent. The holder's listing must be the truth when it begins to release the lock,
 * or at its Commit if it publishes. Defining WITHOUT as the name of a rule removes that rule.
 *
 * The model leaves out infixes.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  LOCK_REFUSES_WRITES,
  LOCK_REFUSES_INTENTS,
  LOCK_REFUSES_FLUSHES,
  LOCKS_EXCLUDE_EACH_OTHER,
  GRANT_AWAITS_KEY_LOCKS,
  LOCK_AVOIDS_HANDOVERS,
  LOCK_DELAYS_FREEZE,
  LOCK_DELAYS_SEAL,
  GRANTS_COVER_ALL_SLOTS,
  RELEASE_CONFIRMS_LOCKS,
  RELEASE_COMPARES_NUMBERS,
  GROUP_ENDS_LEASES,
  HOLDER_USES_LOCK_TIME,
  READERS_AWAIT_DUE_KEYS,
  SWEEP_STOPS_AT_LOCK,
  MESSAGES_NEED_PREPARED_LOCKS,
  RESOLVER_ENDS_PREPARED_LOCKS,
  RESTORE_DROPS_LOCKS,
  /* The phases of the move, the transaction, the flush and the holder. */
  IDLE, FROZEN, SEALED, ACTIVATED, MOVED, LOCKED, PREPARED, COMMITTED, LISTING, CONFIRMING, ENDED
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

bool truth[2] = true, record[2] = true;  /* by slot */
bool isDue;                              /* of the key of slot 0 */
byte lock[2];                            /* by group: the lock's number, or 0 */
bool granted[2], prepared[2], flushLock[2];
bool grantedBeforeDue;                   /* of group 0 */
byte numbers;                            /* the last number given to a lock */

mtype move = IDLE, txn = IDLE, flush = IDLE, holder = IDLE;
bool hasTag, publishes;
byte known[2];                           /* by group: the numbers that the holder has not confirmed */
bool covered[2], listed[2], seen[2];     /* by slot */
bool isWrong;
byte writesLeft = 1, locksLeft = 3, restoresLeft = 1;

#define OWNS(g, s) \
  (s == 0 -> g == 0 : (g == 0 -> (move == ACTIVATED || move == MOVED) : move != MOVED))
#define IN_HANDOVER(g) \
  (move == SEALED || (g == 1 && (move == FROZEN || move == ACTIVATED)))
#define SERVER(s) ((s == 0 || move == ACTIVATED || move == MOVED) -> 0 : 1)
#define SERVED(s) (s == 0 || (move != FROZEN && move != SEALED))
#define KEY_LOCKED(s) (s == 1 && txn != IDLE && txn != ENDED)
#define READABLE(s) \
  (SERVED(s) && !flushLock[SERVER(s)] && !(s == 1 && (txn == PREPARED || txn == COMMITTED)))
#define WRITABLE(s, rule) (READABLE(s) && !KEY_LOCKED(s) && (!RULE(rule) || lock[SERVER(s)] == 0))
#define MAY_LOCK(g) \
  (locksLeft > 0 && (!RULE(LOCK_AVOIDS_HANDOVERS) || !IN_HANDOVER(g)) && !flushLock[g])
#define EXPIRED (record[0] && isDue)
#define KEPT(rule) (RULE(rule) && granted[0] && grantedBeforeDue)
#define NEEDS(s) (s == 1 || !hasTag)
#define DIFFERS(s) (NEEDS(s) && seen[s] != truth[s])

#define WHEN(condition, statement) if :: condition -> statement :: else fi

inline take(g) {
  locksLeft--;
  WHEN(lock[g] == 0, numbers++; lock[g] = numbers);
  WHEN(!granted[g] && !(RULE(GRANT_AWAITS_KEY_LOCKS) && OWNS(g, 1) && KEY_LOCKED(1)),
       granted[g] = true; WHEN(g == 0, grantedBeforeDue = !isDue))
}

inline drop(g) {
  lock[g] = 0;
  granted[g] = false;
  prepared[g] = false;
  WHEN(g == 0, grantedBeforeDue = false)
}

inline list(s) {
  if
  :: s == 0 && EXPIRED && !KEPT(HOLDER_USES_LOCK_TIME) ->
     isWrong = isWrong || (listed[0] && seen[0]);
     seen[0] = false;
     truth[0] = false
  :: else ->
     isWrong = isWrong || (listed[s] && seen[s] != record[s]);
     seen[s] = record[s]
  fi;
  listed[s] = true
}

/* The holder forgets what it knew, which keeps the states few. */
inline stop() {
  holder = ENDED;
  known[0] = 0; known[1] = 0;
  covered[0] = false; covered[1] = false;
  listed[0] = false; listed[1] = false;
  seen[0] = false; seen[1] = false;
  isWrong = false; hasTag = false; publishes = false
}

/* The steps that concern one slot, or one group. */
#define STEPS(i) \
  :: writesLeft > 0 && WRITABLE(i, LOCK_REFUSES_WRITES) -> \
     writesLeft--; record[i] = false; truth[i] = false \
  :: flush == IDLE && !flushLock[i] && !IN_HANDOVER(i) && !(OWNS(i, 1) && KEY_LOCKED(1)) \
       && (lock[i] == 0 || !RULE(LOCK_REFUSES_FLUSHES)) -> flushLock[i] = true \
  :: flush != IDLE && flushLock[i] -> \
     flushLock[i] = false; \
     WHEN(flush == COMMITTED && OWNS(i, 0), record[0] = false); \
     WHEN(flush == COMMITTED && OWNS(i, 1), record[1] = false) \
  /* The holder, which need not know every group. */ \
  :: holder == LOCKED && known[i] == 0 && MAY_LOCK(i) -> \
     take(i); \
     WHEN(granted[i], \
          known[i] = lock[i]; \
          covered[0] = covered[0] || OWNS(i, 0); \
          covered[1] = covered[1] || OWNS(i, 1)) \
  /* A copy of its Lock, whose answer is lost. */ \
  :: holder != IDLE && MAY_LOCK(i) -> take(i) \
  :: holder == LISTING && NEEDS(i) && READABLE(i) \
       && (!listed[i] || (i == 0 && seen[0] && EXPIRED && !KEPT(HOLDER_USES_LOCK_TIME))) -> list(i) \
  :: holder == CONFIRMING && known[i] != 0 -> \
     if \
     :: lock[i] == known[i] || !RULE(RELEASE_CONFIRMS_LOCKS) \
          || (lock[i] != 0 && !RULE(RELEASE_COMPARES_NUMBERS)) -> \
        known[i] = 0; \
        if \
        :: publishes && RULE(MESSAGES_NEED_PREPARED_LOCKS) -> prepared[i] = lock[i] != 0 \
        :: else -> drop(i) \
        fi \
     :: else -> stop() \
     fi \
  :: RULE(GROUP_ENDS_LEASES) && lock[i] != 0 && !prepared[i] -> drop(i) \
  /* The resolver's Abort ends the holder's attempt, if that has not committed. */ \
  :: RULE(RESOLVER_ENDS_PREPARED_LOCKS) && prepared[i] -> stop(); drop(i)

active proctype cluster() {
  do
  :: atomic {
       if
       STEPS(0)
       STEPS(1)

       :: holder == IDLE -> holder = LOCKED; if :: hasTag = true :: skip fi
       :: (holder == LOCKED && (known[0] != 0 || known[1] != 0)
            && ((covered[1] && (covered[0] || hasTag)) || !RULE(GRANTS_COVER_ALL_SLOTS))) ->
          holder = LISTING;
          covered[0] = false;
          covered[1] = false
       :: holder == LISTING && listed[1] && (listed[0] || hasTag) ->
          holder = CONFIRMING;
          isWrong = isWrong || DIFFERS(0) || DIFFERS(1);
          if :: publishes = true :: skip fi
       :: holder == CONFIRMING && known[0] == 0 && known[1] == 0 ->
          assert(!isWrong && !(publishes && (DIFFERS(0) || DIFFERS(1))));
          stop()
       :: holder != IDLE && holder != ENDED -> stop()

       /* A large transaction that deletes the key of slot 1. Listings pass an intent without a write. */
       :: txn == IDLE && WRITABLE(1, LOCK_REFUSES_INTENTS) -> txn = LOCKED
       :: txn == LOCKED && SERVED(1) -> txn = PREPARED
       :: txn == PREPARED -> txn = COMMITTED; truth[1] = false
       :: txn == COMMITTED && SERVED(1) -> txn = ENDED; record[1] = false

       :: flush == IDLE && flushLock[0] && (flushLock[1] || OWNS(0, 1)) ->
          flush = COMMITTED;
          truth[0] = false;
          truth[1] = false
       :: flush == IDLE -> flush = ENDED

       /* The deadline, a plain read, the holder of another range lock, and the sweep. */
       :: !isDue -> isDue = true
       :: EXPIRED && truth[0] && !KEPT(READERS_AWAIT_DUE_KEYS) -> truth[0] = false
       :: EXPIRED && truth[0] && (lock[0] == 0 || !RULE(LOCKS_EXCLUDE_EACH_OTHER)) -> truth[0] = false
       :: EXPIRED && !KEPT(SWEEP_STOPS_AT_LOCK) -> record[0] = false; truth[0] = false

       :: move == IDLE && !flushLock[1] && (lock[1] == 0 || !RULE(LOCK_DELAYS_FREEZE)) ->
          move = FROZEN
       :: move == FROZEN && !flushLock[0] && (lock[0] == 0 || !RULE(LOCK_DELAYS_SEAL)) ->
          move = SEALED
       :: move == FROZEN || move == SEALED -> move = ENDED
       :: move == SEALED -> move = ACTIVATED
       :: move == ACTIVATED -> move = MOVED

       /*
        * A restore of the first state, which the holder may outlive. It removes the holder's
        * primary lock too, so that only a holder without a Commit can still succeed.
        */
       :: (restoresLeft > 0 && !flushLock[0] && !flushLock[1] && !IN_HANDOVER(1)
            && holder != CONFIRMING) ->
          restoresLeft--;
          WHEN(txn != IDLE, txn = ENDED);
          record[1] = true;
          truth[1] = true;
          WHEN(RULE(RESTORE_DROPS_LOCKS), drop(0); drop(1))
       :: else -> break
       fi
     }
  od;
  assert(lock[0] == 0 && lock[1] == 0)
}
