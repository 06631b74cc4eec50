/*
 * A model of two BLPOPs at one balancer (dev.flotilla.redis.waiting). Then a client of that
 * balancer pipelines a push and a DEL, and a client of another balancer pushes.
 *
 * No element is delivered twice. The pipeline's element goes to a waiter that came before it, and
 * to the older one first. An element that stays leaves no waiter asleep. Defining WITHOUT as the
 * name of a rule removes that rule.
 *
 * The model leaves out Raft, timeouts, closed connections, and commands with several keys.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  WRITE_AWAITS_ARRIVALS,
  BATCH_TAKES_WAITERS,
  OLDEST_WAITER_FIRST,
  COMMIT_VALIDATES_POP,
  PARKING_CHECKS_CHANGES,
  WATCH_WAKES_WAITERS,
  /* The phases of a BLPOP. */
  UNSENT, ARRIVED, FOUND_NOTHING, PARKED, WOKEN, FOUND_ELEMENT, SERVED
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

byte length, revision; /* the stored list's */
byte pushed, delivered, deleted;
bool isEventOnItsWay;

mtype pop[2] = UNSENT;
byte readRevision[2];
bool isParked[2];   /* whether it is in the wait queue */
bool hasChanged[2]; /* whether an event has come since its read */

#define IS_ARRIVING(i) (pop[i] != UNSENT && pop[i] != SERVED && !isParked[i])
#define IS_WAITING(i) (pop[i] != UNSENT && pop[i] != SERVED)

inline serve(i) {
  pop[i] = SERVED;
  isParked[i] = false;
  delivered++;
  assert(delivered + deleted + length <= pushed)
}

inline onEvent(i) {
  hasChanged[i] = true;
  pop[i] = (pop[i] == PARKED && RULE(WATCH_WAKES_WAITERS) -> WOKEN : pop[i])
}

active [2] proctype blpop() {
  atomic { _pid == 0 || isParked[0] || pop[0] == SERVED -> pop[_pid] = ARRIVED }
  end: do
  :: atomic {
       pop[_pid] == ARRIVED || pop[_pid] == WOKEN ->
       hasChanged[_pid] = false;
       readRevision[_pid] = revision;
       pop[_pid] = (length > 0 -> FOUND_ELEMENT : FOUND_NOTHING)
     }
  :: atomic {
       pop[_pid] == FOUND_NOTHING ->
       isParked[_pid] = true;
       pop[_pid] = (hasChanged[_pid] && RULE(PARKING_CHECKS_CHANGES) -> WOKEN : PARKED)
     }
  :: atomic {
       pop[_pid] == FOUND_ELEMENT ->
       if
       :: readRevision[_pid] != revision && RULE(COMMIT_VALIDATES_POP) -> pop[_pid] = WOKEN
       :: else -> length = (length > 0 -> length - 1 : 0); revision++; serve(_pid)
       fi
     }
  od
}

active proctype pipeline() {
  bool cameLater[2];
  byte first;

  atomic { cameLater[0] = pop[0] != UNSENT; cameLater[1] = pop[1] != UNSENT }
  atomic {
    !RULE(WRITE_AWAITS_ARRIVALS) ||
        !((cameLater[0] && IS_ARRIVING(0)) || (cameLater[1] && IS_ARRIVING(1))) ->
    pushed++;
    revision++;
    first = (isParked[0] && (!isParked[1] || RULE(OLDEST_WAITER_FIRST)) -> 0 : 1);
    if
    :: isParked[first] && RULE(BATCH_TAKES_WAITERS) ->
       assert(first == 0 || !IS_WAITING(0));
       serve(first)
    :: else ->
       assert(!(cameLater[0] && IS_WAITING(0)) && !(cameLater[1] && IS_WAITING(1)));
       deleted++
    fi;
    deleted = deleted + length;
    length = 0
  }
}

active proctype otherBalancer() {
  atomic { pushed++; length++; revision++; isEventOnItsWay = true }
  atomic { isEventOnItsWay = false; onEvent(0); onEvent(1) }
}

active proctype noSleeperBesideAnElement() {
  end: atomic {
    length > 0 && !isEventOnItsWay && (pop[0] == PARKED || pop[1] == PARKED) -> assert(false)
  }
}
