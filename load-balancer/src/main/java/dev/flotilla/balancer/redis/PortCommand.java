package dev.flotilla.balancer.redis;

import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.SessionAction;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** A Redis command's specification, with the port's attributes and call statistics for it. */
final class PortCommand {
  final CommandSpec spec;

  /** The handler of one of the {@link LocalCommands}, or null for any other command. */
  final LocalCommands.@Nullable AsyncHandler localHandler;

  /** Whether the command is rate-limited and audited. A transaction's are, but EXEC is not. */
  final boolean isDataOperation;

  /** Whether the workload statistics count the command as a write; false for EXEC itself. */
  final boolean writes;

  /** Whether the first argument is a script or names one, and keys follow. */
  final boolean runsScript;

  final String auditName;

  final CommandLatencies latencies = new CommandLatencies();
  final LongAdder calls = new LongAdder();

  /** The number of calls that ran and returned an error. */
  final LongAdder failedCalls = new LongAdder();

  /** The number of calls that were refused without running, or got a transient error. */
  final LongAdder rejectedCalls = new LongAdder();

  final LongAdder totalNanos = new LongAdder();

  PortCommand(CommandSpec spec, LocalCommands.@Nullable AsyncHandler localHandler) {
    this.spec = spec;
    this.localHandler = localHandler;
    this.isDataOperation = spec.needsCluster() && spec.sessionHandling() != SessionAction.EXEC;
    this.writes = isDataOperation && spec.mayWrite();
    this.runsScript =
        spec.has(CommandFlag.RUNS_SCRIPT) && spec.keyPositions() instanceof KeyPositions.Numkeys;
    this.auditName = ClientIdentity.auditName(spec.name());
  }

  /** Returns the name of one of the counters of {@link #addTo}. */
  String counter(String field) {
    return spec.name() + " " + field;
  }

  void addTo(Statistics statistics) {
    if (calls.sum() + rejectedCalls.sum() > 0) {
      statistics.counters().put(counter("calls"), calls.sum());
      statistics.counters().put(counter("nanos"), totalNanos.sum());
      statistics.counters().put(counter("rejected"), rejectedCalls.sum());
      statistics.counters().put(counter("failed"), failedCalls.sum());
      latencies.addTo(statistics, counter("bucket "));
    }
  }

  void resetStatistics() {
    latencies.clear();
    calls.reset();
    failedCalls.reset();
    rejectedCalls.reset();
    totalNanos.reset();
  }
}
