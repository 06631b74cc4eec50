/*
 * A model of WATCH on an absent key, which dev.flotilla.kv.record.MarkTable describes. One client
 * watches the key and runs EXEC. Others create and delete the key, write other keys of its slot
 * and watch it too. The key may expire or be flushed, its mark may be evicted, its slot may move,
 * and a backup may be restored.
 *
 * An EXEC that succeeds must not follow a creation. One that fails must follow a creation, a lost
 * mark or a restore. The group has room for two marks, and loses only its oldest. Defining WITHOUT
 * as the name of a rule removes that rule.
 *
 * The model leaves out Raft, the steps of a move, and keys that share a mark.
 */
mtype = {
  NO_RULE,
  /* The rules. */
  CREATION_DROPS_MARK,
  RESOLVE_DROPS_MARK,
  TRANSIENT_KEY_IS_SENT,
  TRANSIENT_KEY_RAISES_REVISION,
  MARK_HAS_NEW_NUMBER,
  RENEWAL_KEEPS_NUMBER,
  MISSING_MARK_MEANS_REVISION,
  WATCH_STORES_MARK,
  WATCH_WAITS_FOR_LOCK,
  EXEC_WAITS_FOR_LOCK,
  COMMIT_CHECKS_NUMBER,
  SWEEP_SPARES_MARK,
  MARK_MOVES_WITH_SLOT,
  FULL_TABLE_EVICTS,
  OLDEST_MARK_GOES_FIRST,
  RESTORE_DROPS_MARK,
  RESTORE_RAISES_REVISION,
  /* The key's record. A hidden one has expired or was flushed, but is still stored. */
  ABSENT, LIVE, HIDDEN,
  /* The phases of a transaction that creates the key in another group than its primary. */
  IDLE, PREPARED, COMMITTED
}

#ifndef WITHOUT
#define WITHOUT NO_RULE
#endif
#define RULE(name) (WITHOUT != name)

mtype record = HIDDEN, txn = IDLE;
byte revision = 1, mark;              /* a mark's number, or 0 */
mtype savedRecord = HIDDEN;           /* the backup */
byte savedRevision = 1, savedMark;
byte otherMarks;
bool isOldest;                        /* of the key's mark */
byte stepsLeft = 5;

byte watched;                         /* the number that the client holds */
bool created, mayFail;                /* what has happened since its WATCH */

#define NEXT (revision + 1)
#define ABSENT_SINCE (mark != 0 -> mark : (RULE(MISSING_MARK_MEANS_REVISION) -> NEXT : 1))
#define UNTOUCHED (record != LIVE && ABSENT_SINCE <= watched)

inline makeRoom() {
  if
  :: otherMarks + (mark != 0) < 2 || !RULE(FULL_TABLE_EVICTS) -> skip
  :: else ->
     if
     :: mark != 0 && (isOldest || !RULE(OLDEST_MARK_GOES_FIRST)) ->
        mark = 0; mayFail = mayFail || isOldest
     :: else -> otherMarks--; isOldest = true
     fi
  fi;
  assert(otherMarks + (mark != 0) < 2)
}

inline storeMark() {
  if
  :: mark == 0 -> makeRoom()
  :: else -> skip
  fi;
  isOldest = otherMarks == 0;
  if
  :: mark != 0 && RULE(RENEWAL_KEEPS_NUMBER) -> skip
  :: else -> mark = (RULE(MARK_HAS_NEW_NUMBER) -> NEXT : 1)
  fi
}

inline dropMark(rule) {
  mark = (RULE(rule) -> 0 : mark)
}

active proctype others() {
  end: do
  :: atomic {
      stepsLeft > 0 ->
      if
      :: txn == IDLE -> record = LIVE; revision++; created = true; dropMark(CREATION_DROPS_MARK)
      :: txn == IDLE && record == LIVE -> record = ABSENT; revision++
      :: txn == IDLE && record == LIVE -> record = HIDDEN
      :: txn == IDLE && record == HIDDEN ->
         record = ABSENT; mark = (RULE(SWEEP_SPARES_MARK) -> mark : 0)
      :: txn == IDLE && record != LIVE -> /* one batch creates and deletes the key */
         created = true;
         if
         :: RULE(TRANSIENT_KEY_IS_SENT) ->
            mark = 0; revision = (RULE(TRANSIENT_KEY_RAISES_REVISION) -> NEXT : revision)
         :: else -> skip
         fi
      :: txn == IDLE -> txn = PREPARED; revision++
      :: txn == PREPARED -> txn = IDLE; revision++
      :: txn == PREPARED -> txn = COMMITTED; created = true
      :: txn == COMMITTED -> txn = IDLE; record = LIVE; revision++; dropMark(RESOLVE_DROPS_MARK)
      :: revision++ /* another key of the slot */
      :: txn == IDLE && record != LIVE -> storeMark()
      :: true -> makeRoom(); otherMarks++ /* a mark of another key */
      :: mark != 0 -> mark = 0; mayFail = true /* its expiry */
      :: mark = (RULE(MARK_MOVES_WITH_SLOT) -> mark : 0)
      :: txn == IDLE -> savedRecord = record; savedRevision = revision; savedMark = mark
      :: txn = IDLE; record = savedRecord; mark = savedMark; otherMarks = 0; mayFail = true;
         revision = (RULE(RESTORE_RAISES_REVISION) -> NEXT : savedRevision);
         dropMark(RESTORE_DROPS_MARK)
      fi;
      stepsLeft--
    }
  od
}

active proctype watcher() {
  bool passed;

  endWatch: atomic {
    record != LIVE && (txn == IDLE || !RULE(WATCH_WAITS_FOR_LOCK)) ->
    created = false; mayFail = false;
    if
    :: RULE(WATCH_STORES_MARK) -> storeMark()
    :: !RULE(WATCH_STORES_MARK) -> skip
    :: mayFail = (mark == 0) /* the mark could not be stored */
    fi;
    watched = ABSENT_SINCE
  }
  endRead: atomic {
    txn == IDLE || !RULE(EXEC_WAITS_FOR_LOCK) -> passed = UNTOUCHED;
    assert(passed || created || mayFail)
  }
  endCommit: atomic {
    passed && (txn == IDLE || !RULE(EXEC_WAITS_FOR_LOCK)) ->
    passed = (RULE(COMMIT_CHECKS_NUMBER) -> UNTOUCHED : record != LIVE);
    assert((passed -> !created : (created || mayFail)))
  }
}
