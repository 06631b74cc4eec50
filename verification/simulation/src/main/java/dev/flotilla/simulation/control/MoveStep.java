package dev.flotilla.simulation.control;

import dev.flotilla.proto.kv.v1.MoveCommand;

/** The steps of a move (slot migration) at which the simulator can inject a fault. */
public enum MoveStep {
  /** The metadata group records the move. */
  BEGIN,
  /** The source group reads a page of records. */
  EXPORT,
  /** The target group stores a page. */
  IMPORT,
  /** The source stops serving the slots. */
  FREEZE,
  /** The target stores the last page and verifies its copy. */
  SEAL,
  /** The metadata group commits or aborts the move. */
  DECIDE,
  /** The target starts serving the slots. */
  ACTIVATE,
  /** The source gives up ownership of the slots. */
  RELEASE,
  /** The source or target rolls back an aborted move. */
  ABORT,
  /** The group that does not serve the slots deletes their records. */
  TRIM;

  static MoveStep of(MoveCommand command) {
    return switch (command.getStepCase()) {
      case IMPORT_PAGE -> command.getImportPage().getPage().hasSeal() ? SEAL : IMPORT;
      case FREEZE -> FREEZE;
      case ACTIVATE -> ACTIVATE;
      case RELEASE -> RELEASE;
      case ABORT -> ABORT;
      case TRIM -> TRIM;
      case STEP_NOT_SET -> throw new IllegalArgumentException("no step");
    };
  }
}
