package dev.flotilla.redis.command;

import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;

/** Something that a row of the {@link CommandTable} says about its command. */
public sealed interface CommandTrait
    permits CommandFlag,
        SessionAction,
        PlainSet.Form,
        CommandTrait.Level,
        CommandTrait.WaitsFor,
        CommandTrait.Notifies {
  /** It is answered without the cluster, however busy or old that is. */
  CommandTrait NO_CLUSTER = new Level(0);

  /** The level of the cluster that it needs, if not that of the first commands. */
  record Level(int number) implements CommandTrait {}

  /** It may block until one of its keys has this type. */
  record WaitsFor(KeyType type) implements CommandTrait {}

  /**
   * The event of each key that it changes. The events {@code new} and {@code del} come by
   * themselves, and a handler {@linkplain CommandContext#report reports} those that depend on its
   * work.
   *
   * @param always also if it leaves its first key as it is, provided that the key exists
   */
  record Notifies(KeyEvent event, boolean always) implements CommandTrait {}

  static CommandTrait notifies(KeyEvent event) {
    return new Notifies(event, false);
  }

  static CommandTrait alwaysNotifies(KeyEvent event) {
    return new Notifies(event, true);
  }
}
