package dev.flotilla.redis.batch;

import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;

/**
 * Decides whether a batch may commit although a disk is full, which requires that some command
 * frees space and none adds data. As in Redis, a script whose first write frees space may continue
 * with any other write, so that a queue worker can pop a task and record that it did.
 */
final class FullDiskPolicy {
  private boolean shrinks;
  private boolean grows;
  private boolean scriptMayGrow;
  private boolean commandFreesSpace;

  /** Records whether a command frees space or adds data. Call this method before each command. */
  void recordCommand(CommandSpec command, boolean inScript) {
    scriptMayGrow &= inScript;
    commandFreesSpace = command.has(CommandFlag.ALLOWED_ON_FULL_DISK);
    if (commandFreesSpace) {
      shrinks = true;
      scriptMayGrow = inScript;
    } else if (command.has(CommandFlag.WRITE) && !scriptMayGrow) {
      grows = true;
    }
  }

  /** Lets the running script add data even in its first write, as {@code allow-oom} requests. */
  void allowRunningScriptToAddData() {
    shrinks = true;
    scriptMayGrow = true;
  }

  /** Records a write to an internal key, which adds data unless its command frees space. */
  void recordInternalWrite() {
    grows |= !commandFreesSpace;
  }

  /** Records that fields of a hash have expired, which counts as freeing space. */
  void recordFieldExpiry() {
    shrinks = true;
  }

  boolean freesSpace() {
    return shrinks && !grows;
  }
}
