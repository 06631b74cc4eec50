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
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.RedisKeys;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Implements Redis's MONITOR, which shows this balancer's commands as they start. It reveals
 * values, and a script may use any key, so it requires reading all Redis keys. Thread-safe.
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
  private record Monitor(RedisClient client, AtomicLong queuedBytes) {}

  private final InstantSource clock;
  private final List<Monitor> monitors = new CopyOnWriteArrayList<>();

  CommandMonitors(InstantSource clock) {
    this.clock = clock;
  }

  /** Registers MONITOR among the commands that the connection itself executes. */
  void register(LocalCommands api) {
    api.table().group(CommandGroup.SERVER);
    // The reply is followed by unsolicited messages, so MONITOR is not allowed inside MULTI.
    api.define("MONITOR", "Shows each command that this balancer starts.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE, FEEDS_CONNECTION)
        .runs((client, _) -> begin(client));
  }

  private static boolean mayMonitor(RedisClient client) {
    return client.identity.hasPrivilege(Privilege.OBSERVE)
        && client.identity.permit().permissions().mayRead(ALL_KEYS);
  }

  private synchronized Reply begin(RedisClient client) {
    Permit permit = client.identity.permit();
    if (!mayMonitor(client)) {
      permit.audit().logDenial(permit.caller(), "redis monitor", List.of());
      throw new CommandError(
          "NOPERM this user has no permissions to run the 'monitor' command; it needs the level"
              + " observe and the right to read redis/");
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
      Monitor monitor = new Monitor(client, new AtomicLong());
      monitors.add(monitor);
      client.endMonitor = () -> monitors.remove(monitor);
    }
    return Reply.OK;
  }

  /** Sends a command to all monitoring clients, unless it is administrative, as in Redis. */
  void onCommandStart(RedisClient sender, CommandSpec command, List<ByteString> args) {
    if (monitors.isEmpty() || command.has(ADMIN)) {
      return;
    }
    String line = formatLine(sender, command, args);
    Reply reply = Reply.status(line);
    long bytes = line.length() + LINE_OVERHEAD_BYTES;
    for (Monitor monitor : monitors) {
      if (monitor.queuedBytes.addAndGet(bytes) <= MAX_UNREAD_BYTES) {
        monitor.client.loop.execute(() -> deliver(monitor, reply, bytes));
      } else if (monitors.remove(monitor)) {
        monitor.client.loop.execute(
            () -> monitor.client.connection.close(CloseReason.MONITOR_UNREAD));
      }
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
  private String formatLine(RedisClient sender, CommandSpec command, List<ByteString> args) {
    Instant now = clock.instant();
    String micros = Integer.toString(1_000_000 + now.getNano() / 1_000).substring(1);
    StringBuilder line = new StringBuilder();
    line.append(now.getEpochSecond()).append('.').append(micros);
    line.append(" [").append(sender.session.database()).append(' ');
    line.append(sender.address()).append(']');
    for (int i = 0; i < args.size(); i++) {
      if (line.length() > MAX_LINE_CHARS) {
        return line + " \"... (" + (args.size() - i) + " more arguments)\"";
      }
      line.append(" \"");
      if (i > 0 && command.has(NO_AUTH)) { // these commands may carry a password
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
