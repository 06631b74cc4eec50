package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;

/** The result of a request to a group. */
public interface GroupAnswer {
  /** Returns the id of the group that responded or was addressed, or 0 if there is none. */
  int group();

  /**
   * Returns the term of the leader that responded, otherwise the newest known term, or 0 if none is
   * known.
   */
  long term();

  /** Returns whether the request took effect. By default it did, or the read succeeded. */
  default OutcomeCode outcome() {
    return OutcomeCode.APPLIED;
  }
}
