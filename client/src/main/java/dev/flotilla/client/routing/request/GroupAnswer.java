package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;

/** The result of a request to a group. */
public interface GroupAnswer {
  /** Returns the id of the group that responded or was addressed, or 0 if there is none. */
  int group();

  /** Returns the responding leader's term, otherwise the newest known term, or else 0. */
  long term();

  /** Returns whether the request took effect. By default it did, or the read succeeded. */
  default OutcomeCode outcome() {
    return OutcomeCode.APPLIED;
  }
}
