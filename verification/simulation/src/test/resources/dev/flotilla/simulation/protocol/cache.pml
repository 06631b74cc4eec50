/*
 * A model of cached reads, which dev.flotilla.client.routing.cache describes. A balancer reads one
 * key while others write it, a transaction locks it, and leader 1 replaces leader 0. The deposed
 * leader never learns that. Each leader needs the one other voter for a majority, and that voter may
 * lose its disk. Roll calls overlap, and their answers arrive late or never.
 *
 * The key's values only rise. `truth` is the newest that any client may have seen, so a read must
 * not return less than `truth` was when it arrived. Defining WITHOUT as the name of a rule removes
 * that rule.
 *
 * The model leaves out expiry, moves, changes of members, reads of several groups, stale and
 * speculative reads, and the merging of answers between sites.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  LEADER_ASKED_AFTER_READ,
  VOTER_ASKED_AFTER_READ,
  MAJORITY_CONFIRMS_TERM,
  TERM_SHOWN_BEFORE_VOTE,
  REPLICA_NUMBER_IS_CHECKED,
  LEADER_COMMITS_IN_TERM,
  LEADER_APPLIES_COMMIT_INDEX,
  CHANGE_DROPS_RECORD,
  LOCK_IS_A_CHANGE,
  LOCKED_KEY_IS_OMITTED,
  UNKNOWN_CURSOR_DROPS_RECORD,
  LATE_ANSWER_IS_DROPPED,
  ONLY_ROLL_CALLS_FILL,
  /* The phases of the transaction. */
  IDLE, LOCKED, COMMITTED, ENDED
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)
#define ENTRIES 2
#define NO_LOG 2

/* The committed log. For each index: the key's value, its lock, and the index of its last change. */
byte last, value[ENTRIES + 1] = 1, changedAt[ENTRIES + 1];
bool locked[ENTRIES + 1];
byte truth = 1;
mtype txn = IDLE;

/* The leaders, whose number is also their term and the number of their invalidation log. */
bit newest;
bool isReady = true; /* whether the newest has committed an entry of its term */
byte commit[2], applied[2];

/* The other voter. */
bit shownTerm;
bool hasLostDisk;

/* The balancer. */
byte cursorLog = NO_LOG, cursorIndex;
byte cached; /* 0 is no record */
bool awaitsOrdinaryRead = true; /* its answer has the key's first value */

/* The read. */
byte least;          /* `truth` when it arrived, or 0 before */
bool hasAnswer;      /* whether the cursor is from a roll call that began after it */
bool isConfirmed[2]; /* by term: whether the voter has shown no later one since */

inline append(newValue, isLock) {
  last++;
  value[last] = newValue;
  locked[last] = isLock;
  changedAt[last] = (isLock && !RULE(LOCK_IS_A_CHANGE) -> changedAt[last - 1] : last);
  commit[newest] = last
}

#define MAY_APPEND (isReady && last < ENTRIES)

active proctype group() {
end:
  do
  :: d_step { MAY_APPEND && !locked[last] -> truth++; append(truth, false) }
  :: d_step { MAY_APPEND && txn == IDLE -> append(truth, true); txn = LOCKED }
  /* The transaction commits in another group, once the leader has answered its Prepare. */
  :: d_step { txn == LOCKED && applied[newest] == last -> truth++; txn = COMMITTED }
  :: d_step { MAY_APPEND && txn == COMMITTED -> append(truth, false); txn = ENDED }
  :: d_step { applied[0] < commit[0] -> applied[0]++ }
  :: d_step { applied[1] < commit[1] -> applied[1]++ }
  :: d_step {
       newest == 0 && !hasLostDisk ->
       newest = 1;
       isReady = false;
       shownTerm = RULE(TERM_SHOWN_BEFORE_VOTE)
     }
  :: d_step { !isReady -> isReady = true; commit[1] = last }
  :: d_step { newest == 1 && !hasLostDisk -> hasLostDisk = true; shownTerm = 0 }
  od
}

#define KNOWS_CURSOR (fromLog == leader)
#define CONTINUES_CURSOR (fromLog == cursorLog && fromIndex == cursorIndex)

active [2] proctype rollCall() {
  byte fromLog, fromIndex; /* the cursor that it carries */
  bool isAfterRead;
  bit leader;
  byte index; /* the commit index that the leader has noted, and then the answer's cursor */
end:
  do
  :: atomic {
       fromLog = cursorLog;
       fromIndex = cursorIndex;
       isAfterRead = least != 0 || !RULE(LEADER_ASKED_AFTER_READ);
       if
       :: leader = 0
       :: newest == 1 && (isReady || !RULE(LEADER_COMMITS_IN_TERM)) -> leader = 1
       fi;
       index = (RULE(LEADER_APPLIES_COMMIT_INDEX) -> commit[leader] : 0)
     }
     d_step { applied[leader] >= index -> index = applied[leader] }
     d_step {
       if
       :: CONTINUES_CURSOR || !RULE(LATE_ANSWER_IS_DROPPED) ->
          if
          :: KNOWS_CURSOR && changedAt[index] > fromIndex && RULE(CHANGE_DROPS_RECORD) -> cached = 0
          :: !KNOWS_CURSOR && RULE(UNKNOWN_CURSOR_DROPS_RECORD) -> cached = 0
          :: else
          fi;
          if
          :: cached == 0 && (!locked[index] || !RULE(LOCKED_KEY_IS_OMITTED)) -> cached = value[index]
          :: else
          fi;
          cursorLog = leader;
          cursorIndex = index;
          hasAnswer = isAfterRead
       :: else
       fi;
       fromLog = 0; fromIndex = 0; isAfterRead = false; leader = 0; index = 0
     }
  od
}

#define IS_CONFIRMED (isConfirmed[cursorLog] || !RULE(MAJORITY_CONFIRMS_TERM))

active proctype balancer() {
end:
  do
  :: d_step { least == 0 -> least = truth }
  :: d_step {
       (least != 0 || !RULE(VOTER_ASKED_AFTER_READ)) &&
       (!hasLostDisk || !RULE(REPLICA_NUMBER_IS_CHECKED)) ->
       isConfirmed[1] = true;
       isConfirmed[0] = isConfirmed[0] || shownTerm == 0
     }
  :: d_step { awaitsOrdinaryRead && !RULE(ONLY_ROLL_CALLS_FILL) -> cached = 1; awaitsOrdinaryRead = false }
  :: d_step { hasAnswer && cached != 0 && IS_CONFIRMED -> assert(cached >= least) }
  od
}
