package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;

/** The result of a request to a group. */
public interface GroupAnswer {
  /** The group that answered or was addressed; 0 = none. */
  int group();

  /** The term of the leader that answered, otherwise the newest known; 0 = none. */
  long term();

  /** The outcome; by default the request took effect or was read. */
  default OutcomeCode outcome() {
    return OutcomeCode.APPLIED;
  }
}
