package dev.flotilla.redis.session;

/** What libraries may conclude from an error, given what else their connection has sent. */
final class PipelineState {
  private boolean hasUsedKeys;

  /** The same, since the client has last had all its replies. */
  private boolean pipelineHasUsedKeys;

  /** A command arrives while no other is unanswered. */
  void begin() {
    pipelineHasUsedKeys = false;
  }

  void noteUseOfKeys() {
    hasUsedKeys = true;
    pipelineHasUsedKeys = true;
  }

  /**
   * The workers of Celery and RQ exit after TRYAGAIN, but take LOADING for a broken connection and
   * keep trying. So one that has just connected, or has waited for a job in vain, gets that. Others
   * do not, because redis-py may then repeat a whole pipeline of which a part has taken effect.
   */
  boolean shouldConnectAgain(boolean hasWaited) {
    return !(hasWaited ? pipelineHasUsedKeys : hasUsedKeys);
  }
}
