package dev.flotilla.raft;

import dev.flotilla.proto.admin.v1.ChangeMembersProgress;

/**
 * Receives the progress of a membership change: any number of steps, then exactly one end (DONE,
 * NOT_APPLIED or UNKNOWN). Called on the loop's thread, or inside {@code changeMembers} when the
 * node refuses the request. Must not block.
 */
@FunctionalInterface
public interface MemberChangeListener {
  void progress(ChangeMembersProgress progress);

  /** Whether this is the final progress message. */
  static boolean isEnd(ChangeMembersProgress progress) {
    return switch (progress.getStage()) {
      case CHANGE_STAGE_DONE, CHANGE_STAGE_NOT_APPLIED, CHANGE_STAGE_UNKNOWN -> true;
      case CHANGE_STAGE_ADDING_LEARNER,
          CHANGE_STAGE_CATCHING_UP,
          CHANGE_STAGE_CHANGING_VOTERS,
          CHANGE_STAGE_UNSPECIFIED,
          UNRECOGNIZED ->
          false;
    };
  }
}
