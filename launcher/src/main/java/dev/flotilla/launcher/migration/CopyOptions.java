package dev.flotilla.launcher.migration;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options shared by {@code flotilla import --etcd} and {@code flotilla import --redis}. */
public final class CopyOptions {
  @Option(
      names = "--to",
      paramLabel = "URL",
      description = "This cluster's etcd or Redis endpoint. Default: taken from --cluster.")
  private @Nullable String to;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Copies only the source's keys with this prefix. Default: all.")
  private @Nullable String prefix;

  @Option(names = "--once", description = "Copies the source's current keys and exits.")
  private boolean once;

  @Option(
      names = "--prune",
      description = "Deletes this cluster's keys with the prefix that the source does not have.")
  private boolean prune;

  @Option(
      names = "--overwrite",
      description = "Replaces this cluster's keys and function libraries that have the same name.")
  private boolean overwrite;

  /** Returns whether values that this cluster had before the copy may be replaced. */
  public boolean overwrite() {
    return overwrite || prune;
  }

  /** Returns whether an option is set that a file import does not take. */
  public boolean isAnySet() {
    return to != null || prefix != null || once || prune;
  }

  /** Returns the URL of {@code --to}, or null if the option is absent. */
  public @Nullable String to() {
    return to;
  }

  String prefix() {
    return prefix == null ? "" : prefix;
  }

  boolean once() {
    return once;
  }

  boolean prune() {
    return prune;
  }
}
