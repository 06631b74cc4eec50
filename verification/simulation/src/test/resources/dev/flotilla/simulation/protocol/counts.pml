/*
 * Models of what covers all balancers. Each run checks one of them.
 *
 * PUBLISH counts a subscriber of another balancer exactly if that gets the message, and a dead
 * balancer's only until its lease ends (dev.flotilla.redis.pubsub.CountWriter). CLIENT LIST has the
 * answer of every live balancer, and ends although one has died
 * (dev.flotilla.control.balancers.BalancerCalls). Defining WITHOUT as the name of a rule removes
 * that rule.
 *
 * The models leave out Raft, moves, patterns and closed connections.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  CHANGE_AWAITS_MARKER,
  COMMIT_VALIDATES_COUNT,
  ENDED_LEASE_HIDES_COUNT,
  CALL_AWAITS_ROSTER,
  CALL_AWAITS_LIVE_BALANCERS,
  ENDED_LEASE_ENDS_WAIT,
  /* The records of a channel's log. */
  MARKER, MESSAGE
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

/* The other balancer's. */
bool isDead, hasLeaseEnded;

proctype death() {
  end: isDead = true;
  hasLeaseEnded = true
}

/* A record of the log, and the count that its writer stored or returned. */
chan channelLog = [4] of { mtype, bool };
bool storedCount;

#define COUNT (storedCount && !(hasLeaseEnded && RULE(ENDED_LEASE_HIDES_COUNT)))

/* A client subscribes, and then unsubscribes. */
proctype subscribersBalancer() {
  bool isSubscribed, isInRound, count;
  byte rounds;

  end: do
  :: atomic {
       !isDead && !isInRound && rounds < 2 ->
       rounds++;
       isInRound = true;
       storedCount = !storedCount;
       channelLog ! MARKER, storedCount;
       isSubscribed = (RULE(CHANGE_AWAITS_MARKER) -> isSubscribed : storedCount)
     }
  :: atomic {
       !isDead && channelLog ? [MARKER, count] ->
       channelLog ? MARKER, count;
       isSubscribed = count;
       isInRound = false
     }
  :: atomic {
       !isDead && channelLog ? [MESSAGE, count] ->
       channelLog ? MESSAGE, count;
       assert(count == isSubscribed)
     }
  od
}

proctype publish() {
  bool read, count;

  do
  :: atomic { read = storedCount; count = COUNT; assert(!count || !hasLeaseEnded) }
     atomic {
       if
       :: read != storedCount && RULE(COMMIT_VALIDATES_COUNT)
       :: else -> channelLog ! MESSAGE, count; break
       fi
     }
  od
}

proctype clientList() {
  bool hasRoster, hasBegun, isCalled, hasAnswered;

  do
  :: atomic { !hasRoster -> hasRoster = true }
  :: atomic {
       !hasBegun && (hasRoster || !RULE(CALL_AWAITS_ROSTER)) ->
       hasBegun = true;
       isCalled = hasRoster && !hasLeaseEnded
     }
  :: atomic { isCalled && !isDead && !hasAnswered -> hasAnswered = true }
  :: atomic {
       hasBegun &&
           (!isCalled ||
               hasAnswered ||
               !RULE(CALL_AWAITS_LIVE_BALANCERS) ||
               (hasLeaseEnded && RULE(ENDED_LEASE_ENDS_WAIT))) ->
       assert(hasAnswered || hasLeaseEnded);
       break
     }
  :: timeout -> assert(false)
  od
}

init {
  atomic {
    run death();
    if
    :: run subscribersBalancer(); run publish(); run publish()
    :: run clientList()
    fi
  }
}
