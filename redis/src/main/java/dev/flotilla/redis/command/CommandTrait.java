package dev.flotilla.redis.command;

import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;

/**
 * A property that is declared for a Redis command when the command is added to the {@link
 * CommandTable}. Besides the records below, a trait may be a flag, an action on the connection's
 * state, or the argument layout of a plain SET (one that need not read its key).
 */
public sealed interface CommandTrait
    permits CommandFlag,
        SessionAction,
        PlainSet.Form,
        CommandTrait.RequiredLevel,
        CommandTrait.WaitsFor,
        CommandTrait.Notifies {
  /**
   * Marks a command that the balancer executes locally, regardless of the cluster's load or
   * version.
   */
  CommandTrait RUNS_LOCALLY = new RequiredLevel(0);

  /**
   * The feature level (the cluster-wide version that enables new formats) that the command
   * requires. The default is the level that introduced Redis support.
   */
  record RequiredLevel(int number) implements CommandTrait {}

  /** Marks a command that may block until one of its keys exists with the given type. */
  record WaitsFor(KeyType type) implements CommandTrait {}

  /**
   * The keyspace notification that is sent for each key that the command changes. The events {@code
   * new} and {@code del} are generated automatically, and the handler {@linkplain
   * CommandContext#notifyKeyEvent reports} events that depend on what it does.
   *
   * @param always whether the event is also sent if the command's first key exists and is left
   *     unchanged
   */
  record Notifies(KeyEvent event, boolean always) implements CommandTrait {}

  static CommandTrait notifies(KeyEvent event) {
    return new Notifies(event, /* always= */ false);
  }

  static CommandTrait notifiesEvenIfUnchanged(KeyEvent event) {
    return new Notifies(event, /* always= */ true);
  }
}
