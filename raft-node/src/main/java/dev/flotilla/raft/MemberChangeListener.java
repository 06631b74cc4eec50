package dev.flotilla.raft;

import dev.flotilla.proto.admin.v1.ChangeMembersProgress;

/**
 * Receives the progress of a membership change: any number of intermediate stages, and then exactly
 * one final stage (DONE, NOT_APPLIED or UNKNOWN). The listener is called on the node's event loop,
 * or within {@code changeMembers} if the node rejects the request, and must not block.
 */
@FunctionalInterface
public interface MemberChangeListener {
  void progress(ChangeMembersProgress progress);

  /** Returns whether this is the final progress message. */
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
