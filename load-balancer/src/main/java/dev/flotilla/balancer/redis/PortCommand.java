package dev.flotilla.balancer.redis;

import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What the port knows of a command, and how often it has answered it. */
final class PortCommand {
  final CommandSpec spec;

  /** Null if the engine runs it. */
  final LocalCommands.@Nullable Waiting local;

  /** Whether it needs the cluster. Others are answered however busy or old the cluster is. */
  final boolean needsCluster;

  /**
   * Whether rate limits and the audit log count it. They count the commands of a MULTI, not EXEC.
   */
  final boolean isOperation;

  /** Whether the audit log takes it for a write. */
  final boolean writes;

  /** Its name in the audit log. */
  final String auditName;

  /** Whether it changes what the connection's later commands mean, as MULTI and SELECT do. */
  final boolean changesConnection;

  final boolean isExec;

  final CommandLatencies latencies = new CommandLatencies();

  long calls;
  long failedCalls;
  long nanos;

  PortCommand(CommandSpec spec, LocalCommands.@Nullable Waiting local) {
    String name = spec.name();
    this.spec = spec;
    this.local = local;
    this.isExec = name.equals("exec");
    this.changesConnection =
        spec.group() == CommandGroup.TRANSACTIONS
            || Set.of("select", "auth", "hello", "reset").contains(name);
    // After a refused MULTI its commands could run one by one, and after a refused DISCARD the
    // connection would stay in its MULTI.
    this.needsCluster =
        local == null
            && spec.group() != CommandGroup.CONNECTION
            && !name.startsWith("command")
            && !Set.of("multi", "discard", "unwatch").contains(name);
    this.isOperation =
        needsCluster && (name.equals("watch") || spec.group() != CommandGroup.TRANSACTIONS);
    this.writes =
        spec.has(CommandFlag.WRITE)
            || (spec.has(CommandFlag.RUNS_SCRIPT) && !name.endsWith("_ro"))
            || Set.of("publish", "script|load", "script|flush").contains(name);
    this.auditName = "redis " + name.replace('|', ' ');
  }
}
