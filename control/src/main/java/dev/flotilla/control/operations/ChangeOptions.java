package dev.flotilla.control.operations;

/**
 * The options of an administrative change, such as adding or removing a group.
 *
 * @param dryRun whether to only report what the change would migrate, or why it would be rejected
 */
public record ChangeOptions(boolean dryRun) {
  public static final ChangeOptions DEFAULT = new ChangeOptions(/* dryRun= */ false);
}
