package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.FEEDS_CONNECTION;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.NO_AUTH;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.ScriptOutput;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.RedisKeys;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Implements Redis's MONITOR, which shows commands as they start, and a script's commands when it
 * has ended. It reveals values, and a script may use any key, so it requires reading all Redis
 * keys. Other balancers' commands cannot be shown, so beside them a client must ask for this
 * balancer's by name. Thread-safe.
 */
final class CommandMonitors {
  private static final int MAX_MONITORS = 16;

  /** The maximum unread output of a monitoring client, beyond which its connection is closed. */
  static final int MAX_UNREAD_BYTES = 8 << 20;

  private static final int MAX_ARGUMENT_BYTES = 4 << 10;
  private static final int MAX_LINE_CHARS = 64 << 10;

  private static final int LINE_OVERHEAD_BYTES = 128;

  private static final KeyInterval ALL_KEYS = KeyInterval.ofPrefix(RedisKeys.ROOT);

  /** A monitoring client, and the size of the lines that are queued for its event loop. */
  private record Monitor(RedisClient client, boolean isLocal, AtomicLong queuedBytes) {}

  private final InstantSource clock;

  /** Without a metadata group, a balancer cannot learn of others, and acts as the only one. */
  private final boolean hasRoster;

  private final List<Monitor> monitors = new CopyOnWriteArrayList<>();

  CommandMonitors(InstantSource clock, @Nullable BalancerMembership membership) {
    this.clock = clock;
    this.hasRoster = membership != null;
    if (membership != null) {
      membership.onJoin(_ -> onBalancerJoined());
    }
  }

  /** Registers MONITOR among the commands that the connection itself executes. */
  void register(LocalCommands api) {
    api.table().group(CommandGroup.SERVER);
    // The reply is followed by unsolicited messages, so MONITOR is not allowed inside MULTI.
    api.define(
            "MONITOR [LOCAL]",
            "Shows each command. With several balancers it needs LOCAL, and shows the commands of this one.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE, FEEDS_CONNECTION)
        .runs(this::begin);
  }

  private static boolean mayMonitor(RedisClient client) {
    return client.identity.hasPrivilege(Privilege.OBSERVE)
        && client.identity.permit().permissions().mayRead(ALL_KEYS);
  }

  private synchronized Reply begin(RedisClient client, List<ByteString> args) {
    boolean isLocal = args.size() == 2 && Arguments.is(args.get(1), "LOCAL");
    if (args.size() > 1 && !isLocal) {
      throw Errors.arity("monitor");
    }
    Permit permit = client.identity.permit();
    if (!mayMonitor(client)) {
      permit.audit().logDenial(permit.caller(), "redis monitor", List.of());
      throw new CommandError(
          "NOPERM this user has no permissions to run the 'monitor' command; it needs the level"
              + " observe and the right to read redis/");
    }
    if (!isLocal && hasRoster && client.connection.mayHaveOtherBalancers()) {
      throw new CommandError(
          "ERR MONITOR cannot show the commands of other balancers; send MONITOR LOCAL to each"
              + " balancer, as in: redis-cli monitor local");
    }
    if (permit.audit().mustRejectActions()) {
      throw new CommandError("TRYAGAIN the audit log cannot be written");
    }
    // The callback that ends MONITOR mode is set only while the client is in that mode.
    if (client.endMonitor == null) {
      if (monitors.size() == MAX_MONITORS) {
        throw new CommandError("ERR this balancer has " + MAX_MONITORS + " monitors already");
      }
      permit.audit().logAdminAction(permit.caller(), "redis monitor", "began");
      Monitor monitor = new Monitor(client, isLocal, new AtomicLong());
      monitors.add(monitor);
      client.endMonitor = () -> monitors.remove(monitor);
    }
    return Reply.OK;
  }

  private synchronized void onBalancerJoined() {
    monitors.stream()
        .filter(monitor -> !monitor.isLocal)
        .forEach(monitor -> close(monitor, CloseReason.MONITOR_INCOMPLETE));
  }

  /** Sends a command to all monitoring clients, unless it is administrative, as in Redis. */
  void onCommandStart(RedisClient sender, CommandSpec command, List<ByteString> args) {
    if (!monitors.isEmpty() && !command.has(ADMIN)) {
      // The commands that need no login may carry a password.
      send(formatLine(sender.session.database(), sender.address(), args, command.has(NO_AUTH)));
    }
  }

  /** Returns the line for a command of a script, or null if no client monitors. */
  @Nullable String scriptLine(int database, List<ByteString> args) {
    return monitors.isEmpty() ? null : formatLine(database, "lua", args, /* redacts= */ false);
  }

  void onScriptsEnded(ScriptOutput output) {
    if (output.lacksMonitorLines()) {
      monitors.forEach(monitor -> close(monitor, CloseReason.MONITOR_INCOMPLETE));
    } else {
      output.monitorLines.forEach(this::send);
    }
  }

  private void send(String line) {
    Reply reply = Reply.status(line);
    long bytes = line.length() + LINE_OVERHEAD_BYTES;
    for (Monitor monitor : monitors) {
      if (monitor.queuedBytes.addAndGet(bytes) <= MAX_UNREAD_BYTES) {
        monitor.client.loop.execute(() -> deliver(monitor, reply, bytes));
      } else {
        close(monitor, CloseReason.MONITOR_UNREAD);
      }
    }
  }

  private void close(Monitor monitor, CloseReason reason) {
    if (monitors.remove(monitor)) {
      monitor.client.loop.execute(() -> monitor.client.connection.close(reason));
    }
  }

  private void deliver(Monitor monitor, Reply line, long bytes) {
    RedisClient client = monitor.client;
    monitor.queuedBytes.addAndGet(-bytes);
    if (!monitors.contains(monitor)) {
      return; // no line may follow the reply to RESET
    }
    if (!mayMonitor(client)) {

      client.connection.close(CloseReason.MONITOR_ACCESS_LOST);
    } else if (client.connection.unreadBytes() > MAX_UNREAD_BYTES) {

      client.connection.close(CloseReason.MONITOR_UNREAD);
    } else {
      client.connection.push(line);
    }
  }

  /** Formats a line such as {@code 1767225600.000001 [0 127.0.0.1:50312] "get" "a"}. */
  private String formatLine(int database, String sender, List<ByteString> args, boolean redacts) {
    Instant now = clock.instant();
    String micros = Integer.toString(1_000_000 + now.getNano() / 1_000).substring(1);
    StringBuilder line = new StringBuilder();
    line.append(now.getEpochSecond()).append('.').append(micros);
    line.append(" [").append(database).append(' ').append(sender).append(']');
    for (int i = 0; i < args.size(); i++) {
      if (line.length() > MAX_LINE_CHARS) {
        return line + " \"... (" + (args.size() - i) + " more arguments)\"";
      }
      line.append(" \"");
      if (i > 0 && redacts) {
        line.append("(redacted)");
      } else {
        escape(args.get(i), line);
      }
      line.append('"');
    }
    return line.toString();
  }

  private static void escape(ByteString arg, StringBuilder line) {
    for (int i = 0; i < Math.min(arg.size(), MAX_ARGUMENT_BYTES); i++) {
      byte next = arg.byteAt(i);
      int escapeIndex = "\\\"\n\r\t\u0007\b".indexOf(next);
      if (escapeIndex >= 0) {
        line.append('\\').append("\\\"nrtab".charAt(escapeIndex));
      } else if (next >= ' ' && next <= '~') {
        line.append((char) next);
      } else {
        line.append("\\x").append(HexFormat.of().toHexDigits(next));
      }
    }
    if (arg.size() > MAX_ARGUMENT_BYTES) {
      line.append("... (").append(arg.size() - MAX_ARGUMENT_BYTES).append(" more bytes)");
    }
  }
}
