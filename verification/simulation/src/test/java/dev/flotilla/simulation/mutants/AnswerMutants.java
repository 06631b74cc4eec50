package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants that report wrong outcomes to callers. */
final class AnswerMutants {
  private AnswerMutants() {}

  static List<Mutant> all() {
    return List.of(
        Mutant.of(
                "deposed-leader-says-not-applied",
                "H31",
                "a deposed leader says of open commands that they had no effect")
            .within(500)
            .in(Focus.ANSWERS)
            .edit(
                "ClientRequests",
                "replyUnknown(call, ErrorCode.ERROR_CODE_LEADERSHIP_LOST, \"leadership was lost\");",
                "refuse(call, ErrorCode.ERROR_CODE_NOT_LEADER, \"leadership was lost\");"),
        Mutant.of(
                "answer-for-anothers-entry",
                "H9 H18",
                "a command is answered by whatever was committed at its position")
            .in(Focus.RETRIES)
            .edit(
                "PendingProposals",
                "if (head == null || head.index() != index || head.term() != term) {",
                "if (head == null || head.index() != index) {")
            .edit("Replica", "requests.onLeadershipLost(applyQueue.durableCommitIndex());", ""),
        Mutant.of(
                "timeout-said-not-applied",
                "H31",
                "the router says of a command in doubt that it had no effect")
            .in(Focus.RETRIES)
            .edit(
                "RouteCall",
                "unknown ? OutcomeCode.UNKNOWN : OutcomeCode.NOT_APPLIED,",
                "OutcomeCode.NOT_APPLIED,"),
        Mutant.of(
                "retry-with-a-new-number",
                "H57",
                "the router sends a command again with another number")
            .in(Focus.RETRIES)
            .edit(
                "RouteCall",
                "channel.command(group.id, body, request.background(), timeoutMillis, onReply);",
                "CallerIdentity fresh = session != null && lastTerm >= 0 && sent > 1 ?"
                    + " group.session.begin() : null; channel.command( group.id, fresh =="
                    + " null ? body : request.encode(fresh),"
                    + " null, timeoutMillis, onReply);"));
  }
}
