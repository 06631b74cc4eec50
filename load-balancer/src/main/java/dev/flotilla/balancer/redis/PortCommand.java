package dev.flotilla.balancer.redis;

import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.SessionAction;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A Redis command's specification, together with the attributes and call statistics that the
 * balancer's Redis port keeps for it.
 */
final class PortCommand {
  final CommandSpec spec;

  /**
   * The handler of a command that runs directly on the connection's event loop, such as CLIENT or
   * INFO, or null for other commands, such as those that access keys.
   */
  final LocalCommands.@Nullable AsyncHandler localHandler;

  /**
   * Whether the command is rate-limited and audited. This applies to the commands of a transaction,
   * but not to EXEC itself.
   */
  final boolean isDataOperation;

  /**
   * Whether the balancer's workload statistics count the command as a write; false for EXEC itself.
   */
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

  void resetStatistics() {
    latencies.clear();
    calls.reset();
    failedCalls.reset();
    rejectedCalls.reset();
    totalNanos.reset();
  }
}
