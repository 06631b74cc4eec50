package dev.flotilla.control.operations;

/**
 * @param dryRun only says what the change would move, or why it would be refused
 * @param force moves slots although clients of 0.1 are connected, which then stop working
 */
public record ChangeOptions(boolean dryRun, boolean force) {
  public static final ChangeOptions DEFAULT = new ChangeOptions(false, false);
}
