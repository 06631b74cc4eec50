package dev.flotilla.simulation.backup;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.check.StateAudits;
import dev.flotilla.simulation.check.TxnChecker.DecidedCommit;
import dev.flotilla.simulation.workload.TxnWorkload;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.Violation;
import java.util.Collection;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Checks that a cluster restored from a consistent cut (one log position per group) has no locks,
 * and contains each transaction of a simulated bank (transfers that preserve the total balance)
 * completely or not at all. Atomicity must still hold after two-phase commit coordinators that
 * outlived the restore send their Commit to the transaction's primary slot ("anchor" on the wire).
 *
 * @param marks counts the situations that the simulation has covered
 * @param owner maps a slot to the state machine of its restored group
 */
record RestoredTransactionCheck(
    TxnWorkload workload, CoverageMarks marks, IntFunction<StateMachine> owner) {
  /** The maximum number of Commits that are resent after the restore. */
  private static final int LATE_COMMITS = 12;

  private static final int MAX_BALANCE_BYTES = 20;

  void check(TakenCut cut, Collection<StateMachine> groups) {
    groups.forEach(
        group -> StateAudits.requireNoTransactionState(group, "a restore leaves no locks"));
    audit("a restored cut keeps a bank's total", cut);
    workload.checkRestoredJobs(groups);
    // Resend the Commits that stored a commit decision in the original cluster after the cut began.
    workload.checker().decidedCommits().stream()
        .filter(decided -> decided.atNanos() > cut.beganNanos())
        .limit(LATE_COMMITS)
        .map(DecidedCommit::commit)
        .forEach(this::resendCommit);
    audit("a Commit from before a restore keeps a bank's total", cut);
  }

  private void resendCommit(Command commit) {
    StateMachine primary = owner.apply(commit.getCommit().getAttempt().getAnchorSlot());
    CommandResult result =
        Protobufs.parse(CommandResult.parser(), RestoreCheck.apply(primary, commit.toByteArray()));
    // FENCED means that the Commit had no effect, and that its attempt can never commit.
    marks.hitIf(
        result.getStatus() == Status.STATUS_FENCED, CoverageMark.COMMIT_REFUSED_AFTER_RESTORE);
  }

  private void audit(String rule, TakenCut cut) {
    List<String> problems = workload.bank().audit(this::valueOf);
    if (!problems.isEmpty()) {
      throw new Violation(
          rule, "the cut that began at %d ns: %s".formatted(cut.beganNanos(), problems));
    }
  }

  private String valueOf(String name) {
    ByteString key = ByteString.copyFromUtf8(name);
    Get.Builder get = Get.newBuilder().setKey(key).setMaxValueBytes(MAX_BALANCE_BYTES);
    byte[] query = Query.newBuilder().setGet(get).build().toByteArray();
    byte[] response = owner.apply(Slots.of(key.toByteArray())).query(query, 0);
    return Protobufs.parse(QueryResult.parser(), response).getValue().toStringUtf8();
  }
}
