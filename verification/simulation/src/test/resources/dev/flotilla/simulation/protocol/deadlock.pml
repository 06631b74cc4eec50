/*
 * A model of wait-die between range locks and intents, which dev.flotilla.kv.RangeSteps describes.
 * Two attempts each lock any range or none, and then any of three keys in any order. Keys 0 and 1
 * are in range 1, and key 2 is in range 2. Attempt 0 is the older one.
 *
 * Both must end without a timeout. Defining WITHOUT as the name of a rule removes that rule.
 *
 * The model leaves out groups and timeouts.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  YOUNGER_DIES_AT_INTENT,
  YOUNGER_DIES_AT_RANGE,
  RANGE_YIELDS_TO_OLDER,
  RANGES_COME_FIRST,
  /* The phases of an attempt. A queued range lock already refuses new intents. */
  IDLE, PROBING, QUEUED, LOCKING, ENDED
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

mtype phase[2] = IDLE;
byte range[2];   /* by attempt: the range that it needs, or 0 */
byte intents[2]; /* by attempt: a bit for each key */
byte wanted[2];  /* by attempt: the bit of the key that it waits for, or 0 */

#define KEYS_OF(r) (r == 1 -> 3 : (r == 2 -> 4 : 0))
#define COVERED(a) ((phase[a] == QUEUED || phase[a] == LOCKING) -> KEYS_OF(range[a]) : 0)
#define DRAINS(a) ((intents[1 - a] & KEYS_OF(range[a])) != 0)
#define MEETS_INTENT(a) ((intents[1 - a] & wanted[a]) != 0)
#define MEETS_RANGE(a) ((COVERED(1 - a) & wanted[a]) != 0)

inline finish(a) {
  phase[a] = ENDED;
  range[a] = 0;
  intents[a] = 0;
  wanted[a] = 0
}

#define STEPS(a) \
  :: phase[a] == IDLE && wanted[a] == 0 -> \
     if \
     :: range[a] = 1; phase[a] = PROBING \
     :: range[a] = 2; phase[a] = PROBING \
     :: phase[a] = LOCKING \
     fi \
  :: phase[a] == PROBING && (COVERED(1 - a) & KEYS_OF(range[a])) == 0 \
       && !(a == 1 && DRAINS(a) && RULE(RANGE_YIELDS_TO_OLDER)) -> phase[a] = QUEUED \
  :: phase[a] == QUEUED && !DRAINS(a) -> phase[a] = LOCKING \
  :: wanted[a] == 0 && (phase[a] == LOCKING || (phase[a] == IDLE && !RULE(RANGES_COME_FIRST))) -> \
     if :: wanted[a] = 1 :: wanted[a] = 2 :: wanted[a] = 4 fi; \
     wanted[a] = wanted[a] & ~intents[a] \
  :: wanted[a] != 0 && !MEETS_INTENT(a) && !MEETS_RANGE(a) -> \
     intents[a] = intents[a] | wanted[a]; \
     wanted[a] = 0 \
  :: a == 1 && MEETS_INTENT(a) && RULE(YOUNGER_DIES_AT_INTENT) -> finish(a) \
  :: a == 1 && !MEETS_INTENT(a) && MEETS_RANGE(a) && RULE(YOUNGER_DIES_AT_RANGE) -> finish(a) \
  :: phase[a] == LOCKING && wanted[a] == 0 -> finish(a)

active proctype attempts() {
  do
  :: atomic {
       if
       STEPS(0)
       STEPS(1)
       :: else -> break
       fi
     }
  od;
  assert(phase[0] == ENDED && phase[1] == ENDED)
}
