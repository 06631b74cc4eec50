package dev.flotilla.redis.lane;

import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;

/**
 * Tells whether a run may commit on a full disk: some command makes room, and none adds data. As in
 * Redis, a script whose first write makes room may go on with any other, so that a worker can take
 * a job and note that it has.
 */
final class SpaceNeed {
  private boolean shrinks;
  private boolean grows;
  private boolean scriptMayGrow;

  /** Call it before each command. */
  void note(CommandSpec command, boolean inScript) {
    scriptMayGrow &= inScript;
    if (command.has(CommandFlag.MAKES_ROOM)) {
      shrinks = true;
      scriptMayGrow = inScript;
    } else if (command.has(CommandFlag.WRITE) && !scriptMayGrow) {
      grows = true;
    }
  }

  /** Lets the running script add data from its first write on. */
  void allowScript() {
    shrinks = true;
    scriptMayGrow = true;
  }

  /** Notes a write that no command has asked for. */
  void grows() {
    grows = true;
  }

  boolean makesRoom() {
    return shrinks && !grows;
  }
}
