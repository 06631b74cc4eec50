package dev.flotilla.redis.command;

import dev.flotilla.redis.view.KeyType;

/** Something that a row of the {@link CommandTable} says about its command. */
public sealed interface CommandTrait
    permits CommandFlag, SessionAction, PlainSet.Form, CommandTrait.Level, CommandTrait.WaitsFor {
  /** It is answered without the cluster, however busy or old that is. */
  CommandTrait NO_CLUSTER = new Level(0);

  /** The level of the cluster that it needs, if not that of the first commands. */
  record Level(int number) implements CommandTrait {}

  /** It may block until one of its keys has this type. */
  record WaitsFor(KeyType type) implements CommandTrait {}
}
