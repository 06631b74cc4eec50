package dev.flotilla.backup.simulation;

/**
 * Coverage points that the simulation must reach, because its invariants would otherwise hold
 * vacuously.
 */
enum Situation {
  PRUNED,
  PRUNED_WITH_A_WRONG_CLOCK,
  OLD_BACKUP_SPARED,
  LAST_BACKUP_NOT_DROPPED,
  GENERATION_DROPPED,
  DELETE_REFUSED,
  LISTING_REFUSED,
  WRITER_KILLED,
  SECOND_WRITER_REFUSED,
  FIRST_WRITER_ENDED,
  ROLL_BACK_NOTICED,
  COPY_WRITTEN,
  ADDED_GROUP_RESTORED_FROM_LOG,
  BACKUP_MARKED,
  RESTORED_BESIDE_DAMAGE,
  RESTORE_REFUSED,
  ADVICE_FOLLOWED
}
