package dev.flotilla.control.operations;

/**
 * The options of an administrative change, such as adding or removing a group.
 *
 * @param dryRun whether to only report what the change would migrate, or why it would be rejected
 * @param force whether to migrate slots even though clients of release 0.1 are connected, which
 *     then stop working
 */
public record ChangeOptions(boolean dryRun, boolean force) {
  public static final ChangeOptions DEFAULT =
      new ChangeOptions(/* dryRun= */ false, /* force= */ false);
}
