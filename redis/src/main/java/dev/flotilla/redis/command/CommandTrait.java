package dev.flotilla.redis.command;

import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;

/** A property that is declared for a command when it is added to the {@link CommandTable}. */
public sealed interface CommandTrait
    permits CommandFlag,
        SessionAction,
        MultiRule,
        PlainSet.Form,
        CommandTrait.WaitsFor,
        CommandTrait.Notifies {

  /** Marks a command that may block until one of its keys exists with the given type. */
  record WaitsFor(KeyType type) implements CommandTrait {}

  /**
   * The keyspace notification that is sent for each key that the command changes. The events {@code
   * new} and {@code del} are generated automatically, and the handler {@linkplain
   * CommandContext#notifyKeyEvent reports} events that depend on what it does. With {@code always},
   * the event is also sent if the command's first key exists and is left unchanged.
   */
  record Notifies(KeyEvent event, boolean always) implements CommandTrait {}

  static CommandTrait waitsFor(KeyType type) {
    return new WaitsFor(type);
  }

  static CommandTrait notifies(KeyEvent event) {
    return new Notifies(event, /* always= */ false);
  }

  static CommandTrait notifiesEvenIfUnchanged(KeyEvent event) {
    return new Notifies(event, /* always= */ true);
  }
}
