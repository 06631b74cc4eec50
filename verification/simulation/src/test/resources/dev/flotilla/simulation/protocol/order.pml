/*
 * Models of three orders that Redis clients rely on. Each run checks one of them.
 *
 * A write that has timed out takes effect before a later read at its balancer, or never
 * (dev.flotilla.redis.runtime.TimedOutWrites). Of two pipelines that each set a flag and read the
 * other's, one sees a flag. A key that a read has found expired stays absent, although a PERSIST
 * may be uncommitted. Defining WITHOUT as the name of a rule removes that rule.
 *
 * The model leaves out Raft and moves.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  CANCELLATION_TAKES_NUMBER,
  READ_AWAITS_CANCELLATION,
  CACHE_AWAITS_CANCELLATION,
  COMMIT_VALIDATES_READS,
  PENDING_ENTRY_CAPS_TIME,
  /* The phases of a request. */
  IDLE, SENT, APPLIED, ANSWERED
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

proctype lateWrite() {
  mtype write = SENT, cancellation = SENT;
  bool isNumberTaken, value, hasRead;

  end: do
  :: atomic {
       write == SENT ->
       write = APPLIED;
       if
       :: isNumberTaken
       :: else -> assert(!hasRead); isNumberTaken = true; value = true
       fi
     }
  :: atomic {
       cancellation == SENT ->
       cancellation = APPLIED;
       isNumberTaken = isNumberTaken || RULE(CANCELLATION_TAKES_NUMBER)
     }
  :: atomic { cancellation == APPLIED -> if :: cancellation = ANSWERED :: cancellation = SENT fi }
  :: atomic { cancellation == ANSWERED || !RULE(READ_AWAITS_CANCELLATION) -> hasRead = true }
  :: atomic {
       /* The cache has the old value until it learns of the write. */
       !value && (cancellation == ANSWERED || !RULE(CACHE_AWAITS_CANCELLATION)) -> hasRead = true
     }
  od
}

bool flag[2], saw[2], hasCommitted[2];

/* A batch reads before it commits, and runs again if its validation fails. */
proctype pipeline(byte me) {
  do
  :: saw[me] = flag[1 - me];
     atomic {
       if
       :: RULE(COMMIT_VALIDATES_READS) && saw[me] != flag[1 - me]
       :: else ->
          flag[me] = true;
          hasCommitted[me] = true;
          assert(!hasCommitted[1 - me] || saw[0] || saw[1]);
          break
       fi
     }
  od
}

#define DEADLINE 2
#define READ_TIME ((persist == SENT && RULE(PENDING_ENTRY_CAPS_TIME)) -> stamp : now)
#define IS_EXPIRED (hasDeadline && READ_TIME >= DEADLINE)

proctype expiry() {
  byte now, stamp;
  mtype persist = IDLE;
  bool hasDeadline = true, wasAbsent;

  do
  :: atomic { now < 3 -> now++ }
  :: atomic { persist == IDLE -> persist = SENT; stamp = now }
  :: atomic { persist == SENT -> persist = APPLIED; hasDeadline = stamp >= DEADLINE }
  :: atomic { IS_EXPIRED -> wasAbsent = true }
  :: atomic { !IS_EXPIRED -> assert(!wasAbsent) }
  od
}

init {
  if
  :: run lateWrite()
  :: atomic { run pipeline(0); run pipeline(1) }
  :: run expiry()
  fi
}
