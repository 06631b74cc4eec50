package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.MultiRule;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The commands queued between MULTI and EXEC, with an estimate of their memory. */
final class MultiQueue {
  // The approximate heap overheads.
  private static final int COMMAND_BYTES = 144;
  private static final int ARGUMENT_BYTES = 48;
  private static final int KEY_BYTES = 96;

  /**
   * The maximum bytes copied when the database prefix is prepended to a key. A longer key shares
   * the bytes of its argument.
   */
  private static final int COPIED_KEY_BYTES = 128;

  private List<Invocation> commands = new ArrayList<>();

  /** The first queued command with each kind of {@link MultiRule}. */
  private Map<MultiRule.Kind, CommandSpec> restricted = Map.of();

  private int database;
  private long bytes;
  private @Nullable Reply abortError;
  private boolean changesSession;
  private boolean flushesScripts;

  MultiQueue(int database) {
    this.database = database;
  }

  /** Returns the database for the next command, taking queued SELECTs into account. */
  int database() {
    return database;
  }

  long bytes() {
    return bytes;
  }

  /**
   * Queues a command, or returns false if it would exceed the MULTI's size limit. Throws {@link
   * CommandError} if the command breaks a {@link MultiRule}.
   */
  boolean add(Invocation command, long maxBytes) {
    if (abortError != null) {
      return true;
    }
    checkRules(command);
    bytes += COMMAND_BYTES + command.bytes() + (long) ARGUMENT_BYTES * command.arguments().size();
    for (ByteString key : command.keys()) {
      bytes += KEY_BYTES + Math.min(key.size(), COPIED_KEY_BYTES);
    }
    if (bytes > maxBytes) {
      return false;
    }
    commands.add(command);
    changesSession |= command.local();
    flushesScripts |= command.spec().sessionHandling() == SessionAction.FLUSH_SCRIPTS;
    if (command.spec().sessionHandling() == SessionAction.SELECT) {
      changesSession = true;
      long number = Integers.parse(command.arguments().get(1)).orElse(-1);
      database = number >= 0 && number < CommandContext.DATABASES ? (int) number : database;
    }
    return true;
  }

  private void checkRules(Invocation command) {
    CommandSpec spec = command.spec();
    if (!restricted.isEmpty()) {
      restricted.forEach((kind, earlier) -> {
        if (kind.excludesLater(spec)) {
          throw new CommandError(kind.error(earlier));
        }
      });
    }
    MultiRule rule = spec.multiRule();
    if (rule != null
        && !restricted.containsKey(rule.kind())
        && rule.appliesTo().test(command.arguments())) {
      if (commands.stream().map(Invocation::spec).anyMatch(rule.kind()::excludesEarlier)) {
        throw new CommandError(rule.kind().error(spec));
      }
      restricted = new LinkedHashMap<>(restricted);
      restricted.put(rule.kind(), spec);
    }
  }

  /** Makes EXEC fail, because a command was rejected. The first error is kept. */
  void markAborted(Reply error) {
    abortError = abortError == null ? error : abortError;
    commands = new ArrayList<>();
    bytes = 0;
  }

  /** Returns the error that EXEC must reply with, or null if no command was rejected. */
  @Nullable Reply abortError() {
    return abortError;
  }

  /** Returns whether the MULTI has a SELECT or a local command, which later ones may depend on. */
  boolean changesSession() {
    return changesSession;
  }

  boolean flushesScripts() {
    return flushesScripts;
  }

  List<Invocation> commands() {
    return commands;
  }
}
