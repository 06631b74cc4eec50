package dev.flotilla.backup.simulation;

/** A step of the archive simulation, with its relative frequency. */
enum Event {
  SERVE(8),
  CREATE(6),
  PRUNE(6),
  DROP_BACKUP(2),
  DROP_GENERATION(1),
  WAIT(3),
  CLUSTER_CLOCK_JUMPS(1),
  COMMAND_CLOCK_JUMPS(2),
  COPY_FOLDERS(1),
  ROLL_BACK(1),
  RESTORE(1),
  COPY_TARGET(1),
  DAMAGE(5),
  LOCK(1),
  INCOMPLETE_LISTING(1),
  KILL(2),
  SECOND_WRITER(2),
  CLONE_WRITES(1),
  ADD_GROUP(2),
  REMOVE_GROUP(1),
  COMPARE(3);

  final int weight;

  Event(int weight) {
    this.weight = weight;
  }
}
