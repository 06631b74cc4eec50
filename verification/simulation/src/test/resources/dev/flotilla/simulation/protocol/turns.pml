/*
 * A model of the turns that dev.flotilla.kv.record.RangeLockQueue gives, in one group. Range locks
 * follow each other without end, and each lasts up to three ticks. A writer that is refused tries
 * again after at most a tick more than it has waited. A handover, a flush and an older attempt
 * ask again before they lose their place.
 *
 * No new lock may overtake what an earlier one has refused. Defining WITHOUT as the name of a rule
 * removes that rule.
 *
 * The model leaves out several groups and changes of leader.
 */
mtype = {
  PAUSE_FOLLOWS_REFUSAL,
  PAUSE_GROWS_WITH_HOLD,
  HANDOVER_KEEPS_ITS_TURN,
  FLUSH_KEEPS_ITS_TURN,
  OLDER_KEEPS_ITS_TURN,
  NO_RULE
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

bool isLocked, hasRefused;
byte age, pause;            /* in ticks */
bool writerWaits;
byte waited, untilRetry;    /* the writer's, in ticks */
bool waits[3], isQueued[3]; /* the handover, the flush and the older attempt */

#define ASKS(i, rule) :: waits[i] = isLocked; isQueued[i] = isLocked && RULE(rule)
#define LESS(ticks) (ticks > 0 -> ticks - 1 : 0)

active proctype group() {
  do
  :: atomic {
       if
       :: !isLocked && pause == 0 && !isQueued[0] && !isQueued[1] && !isQueued[2] ->
          assert(!writerWaits && !waits[0] && !waits[1] && !waits[2]);
          isLocked = true
       :: isLocked ->
          pause = (hasRefused -> (RULE(PAUSE_GROWS_WITH_HOLD) -> age + 2 : 2) : 0);
          isLocked = false; hasRefused = false; age = 0
       :: isLocked ->
          writerWaits = true; untilRetry = waited + 1; hasRefused = RULE(PAUSE_FOLLOWS_REFUSAL)
       :: !isLocked -> writerWaits = false; waited = 0; untilRetry = 0
       :: age < 3 && !(writerWaits && untilRetry == 0) -> /* a tick */
          age = age + isLocked;
          waited = waited + writerWaits;
          untilRetry = LESS(untilRetry);
          pause = LESS(pause)
       ASKS(0, HANDOVER_KEEPS_ITS_TURN)
       ASKS(1, FLUSH_KEEPS_ITS_TURN)
       ASKS(2, OLDER_KEEPS_ITS_TURN)
       fi
     }
  od
}
