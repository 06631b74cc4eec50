/*
 * A model of the turns that balancers take for unconditional writes, which
 * dev.flotilla.redis.batch.CommitTurns describes. Two balancers each commit twice to the same two
 * keys, which are in two groups. A balancer may die before it prepares or stop waiting, a Resolve
 * may come late, and the queue's leader may change or stop answering.
 *
 * Both keys must end with the value of the last commit, and no live balancer may wait forever.
 * Without a fault, no Prepare meets a lock, and no balancer is overtaken. Defining WITHOUT as the
 * name of a rule removes that rule.
 *
 * The model leaves out reads, moves and the resolver.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  ONLY_FIRST_HAS_TURN,
  QUEUE_KEEPS_ARRIVAL_ORDER,
  TURN_ENDS_AFTER_RESOLVES,
  TURN_HOLDER_RESPECTS_LOCKS,
  SILENT_TICKET_EXPIRES,
  WAIT_HAS_TIME_LIMIT,
  TURN_FREES_ITS_TICKET
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

byte queue[2];               /* the balancers, which are 1 and 2, or 0 for a free place */
bool queueIsDown, faulted;
bool dead[3], done[3], waits[3];
byte overtaken[3];
byte lock[2], value[2], latest;

inline leave(who) {
  if
  :: queue[0] == who -> queue[0] = queue[1]; queue[1] = 0
  :: queue[1] == who -> queue[1] = 0
  :: else -> skip
  fi
}

inline join(who) {
  if
  :: queue[0] == who || queue[1] == who -> skip
  :: else ->
     if
     :: queue[0] == 0 -> queue[0] = who
     :: queue[0] != 0 && RULE(QUEUE_KEEPS_ARRIVAL_ORDER) -> queue[1] = who
     :: else -> queue[1] = queue[0]; queue[0] = who
     fi
  fi
}

inline unlock(g) {
  lock[g] = (lock[g] == me -> 0 : lock[g])
}

proctype balancer(byte me) {
  byte commitsLeft = 2;
  bit first;

  do
  :: commitsLeft == 0 -> break
  :: commitsLeft > 0 ->
     atomic { join(me); waits[me] = true; overtaken[me] = 0 }
     atomic {
       if
       :: !queueIsDown && (queue[0] == me || queue[0] == 0 || !RULE(ONLY_FIRST_HAS_TURN)) ->
          join(me)
       :: RULE(WAIT_HAS_TIME_LIMIT) -> faulted = true
       fi;
       waits[me] = false;
       overtaken[3 - me] = overtaken[3 - me] + waits[3 - me];
       assert(faulted || overtaken[3 - me] <= 1)
     }
     if
     :: atomic { !dead[3 - me] -> dead[me] = true; faulted = true } -> break
     :: skip
     fi;

     /* The Prepares arrive in any order. An attempt that meets a lock drops its own.
        A bounded number of immediate retries is the same as a Prepare that arrives later. */
retry:
     atomic {
       if :: first = 0 :: first = 1 fi;
       assert(faulted || lock[first] == 0)
     }
     atomic { lock[first] == 0 || !RULE(TURN_HOLDER_RESPECTS_LOCKS) -> lock[first] = me }
     atomic {
       assert(faulted || lock[1 - first] == 0);
       if
       :: lock[1 - first] == 0 || !RULE(TURN_HOLDER_RESPECTS_LOCKS) -> lock[1 - first] = me
       :: else -> unlock(first); goto retry
       fi
     }
     latest = me; /* the Commit */
     atomic {
       if
       :: !RULE(TURN_ENDS_AFTER_RESOLVES) -> leave(me)
       :: faulted = true; leave(me) /* a Resolve is slower than the end of the turn */
       :: skip
       fi
     }
     atomic { value[0] = me; unlock(0) }
     atomic { value[1] = me; unlock(1) }
     atomic {
       if
       :: RULE(TURN_FREES_ITS_TICKET) -> leave(me)
       :: else -> skip
       fi;
       commitsLeft--
     }
  od;
  done[me] = true
}

active proctype leader() {
  end: do
  :: atomic { !faulted -> faulted = true; queue[0] = 0; queue[1] = 0 }
  :: atomic { !faulted -> faulted = true; queueIsDown = true }
  :: atomic { RULE(SILENT_TICKET_EXPIRES) && dead[queue[0]] -> queue[0] = queue[1]; queue[1] = 0 }
  od
}

init {
  atomic { run balancer(1); run balancer(2) }
  timeout;
  assert(done[1] && done[2]);
  assert(value[0] == latest && value[1] == latest);
  assert(queue[0] == 0)
}
