package dev.flotilla.simulation.control;

import dev.flotilla.proto.kv.v1.MoveCommand;

/** The steps of a move at which a fault can strike. */
public enum Step {
  BEGIN,
  EXPORT,
  IMPORT,
  FREEZE,
  SEAL,
  DECIDE,
  ACTIVATE,
  RELEASE,
  ABORT,
  TRIM;

  static Step of(MoveCommand command) {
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
