package dev.flotilla.redis.runtime;

import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.redis.resp.Reply;

/** The Redis errors that come from no handler, as for permissions, limits and failures. */
public final class EngineErrors {
  public static final String NO_PERMISSION =
      "NOPERM this user has no permissions to access one of the keys used as arguments";

  public static final Reply INTERNAL = Reply.error("ERR internal error; see the balancer's log");

  public static final Reply LOADING =
      Reply.error("LOADING the command had no effect: a group does not answer");

  public static final Reply PIPELINE_REFUSED =
      tryAgain("it, or an earlier command of its pipeline, was refused");

  private EngineErrors() {}

  public static boolean isPermissionDenied(Reply reply) {
    return reply.isError("NOPERM");
  }

  public static String massDeletionDenied(String command) {
    return "NOPERM this user has no permissions to run the '"
        + command
        + "' command; a role of the user is denied mass deletion";
  }

  /** Returns whether the reply is TRYAGAIN or LOADING, after which client libraries retry. */
  public static boolean isTransient(Reply reply) {
    return reply instanceof Reply.Failure failure
        && (failure.isError("TRYAGAIN") || failure.isError("LOADING"));
  }

  /** Formats a size, rounded down to half a MiB. */
  public static String formatMebibytes(long bytes) {
    return (bytes >> 20) + ((bytes >> 19) % 2 == 0 ? " MiB" : ".5 MiB");
  }

  public static Reply tryAgain(String reason) {
    return Reply.error("TRYAGAIN the command had no effect: " + reason);
  }

  public static Reply timeout(String reason) {
    return Reply.error("TIMEOUT the command may or may not take effect: " + reason);
  }

  /** Returns an OOM error's text. Client libraries recognize its prefix, and do not retry. */
  public static String outOfMemory(String cause) {
    return "OOM command not allowed when " + cause;
  }

  public static boolean isGroupDown(Failed failed) {
    return switch (failed.code()) {
      case NO_LEADER, TIMEOUT, UNAVAILABLE -> true;
      default -> false;
    };
  }

  public static Reply of(Failed failed) {
    if (failed.outcome().isUnknown()) {
      return timeout(failed.message());
    }
    if (failed.isDiskFull() || failed.code() == FailureCode.QUOTA_EXCEEDED) {
      return Reply.error(outOfMemory(failed.message()));
    }
    return failed.code().retryable()
        ? tryAgain(failed.message())
        : Reply.error("ERR " + failed.message());
  }
}
