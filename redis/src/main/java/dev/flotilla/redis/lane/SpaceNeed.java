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
  private boolean commandMakesRoom;

  /** Call it before each command. */
  void note(CommandSpec command, boolean inScript) {
    scriptMayGrow &= inScript;
    commandMakesRoom = command.has(CommandFlag.MAKES_ROOM);
    if (commandMakesRoom) {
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

  /** Notes a write to one of the port's own keys, which adds data unless its command makes room. */
  void grows() {
    grows |= !commandMakesRoom;
  }

  void noteExpiry() {
    shrinks = true;
  }

  boolean makesRoom() {
    return shrinks && !grows;
  }
}
