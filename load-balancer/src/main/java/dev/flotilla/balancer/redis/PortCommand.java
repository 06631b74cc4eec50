package dev.flotilla.balancer.redis;

import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.SessionAction;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** A command's table entry, with the port's own attributes and call statistics. */
final class PortCommand {
  final CommandSpec spec;

  /** Null if the engine runs the command. */
  final LocalCommands.@Nullable Waiting local;

  /** Whether rate limits and the audit log count the command. EXEC's commands count, not EXEC. */
  final boolean isOperation;

  /** Whether the load statistics count the command as a write; false for EXEC itself. */
  final boolean writes;

  /** Whether the first argument is a script or names one, and keys follow. */
  final boolean runsScript;

  final String auditName;

  final CommandLatencies latencies = new CommandLatencies();
  final LongAdder calls = new LongAdder();
  final LongAdder failedCalls = new LongAdder();
  final LongAdder rejectedCalls = new LongAdder();
  final LongAdder nanos = new LongAdder();

  PortCommand(CommandSpec spec, LocalCommands.@Nullable Waiting local) {
    this.spec = spec;
    this.local = local;
    this.isOperation = spec.needsCluster() && spec.action() != SessionAction.EXEC;
    this.writes = isOperation && spec.mayWrite();
    this.runsScript =
        spec.has(CommandFlag.RUNS_SCRIPT) && spec.keyPositions() instanceof KeyPositions.Counted;
    this.auditName = ClientIdentity.auditName(spec.name());
  }

  void forgetCalls() {
    latencies.clear();
    calls.reset();
    failedCalls.reset();
    rejectedCalls.reset();
    nanos.reset();
  }
}
