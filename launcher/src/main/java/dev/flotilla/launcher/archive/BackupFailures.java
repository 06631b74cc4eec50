package dev.flotilla.launcher.archive;

import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.common.text.Failures;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.raft.env.DiskFullException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;

/** Translates failures of the backup storage or the cluster into a message and an exit code. */
public final class BackupFailures {
  private BackupFailures() {}

  /** Translates a failure of the cluster ({@link SourceException}) or of the backup storage. */
  public static CommandFailure of(IOException failure) {
    String text = toSentence(Failures.describe(failure));
    return switch (failure) {
      case SourceException sourceFailure
          when sourceFailure.reason() == SourceException.Reason.UNAVAILABLE ->
          new CommandFailure(ExitCode.NO_QUORUM, text, "See flotilla status.", failure);
      case ArchiveException archiveFailure
          when archiveFailure.reason() == ArchiveException.Reason.ARCHIVED ->
          CommandFailure.failed(text, "flotilla backup verify names all such objects.", failure);
      case ArchiveException archiveFailure when archiveFailure.isUnreadableObject() ->
          CommandFailure.failed(text, "flotilla backup verify names all damage.", failure);
      case AccessDeniedException denied ->
          CommandFailure.failed(
              denied.getFile() + ": permission denied.", permissionAdvice(denied), failure);
      default -> CommandFailure.failed(text, permissionAdvice(failure), failure);
    };
  }

  /** Returns advice on file permissions if access was denied, and otherwise an empty string. */
  private static String permissionAdvice(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof AccessDeniedException denied) {
        return "Run the command as the owner of %s, or give this user the folder with chown -R."
            .formatted(denied.getFile());
      }
    }
    return "";
  }

  /**
   * Translates the failure of a command that rebuilds group state from a backup. Such a command
   * writes only to its {@link WorkDirectory}, so a full disk must be the disk of that directory.
   *
   * @param requiredSpace the space that the directory needs, such as "twice the data"
   */
  public static CommandFailure ofRebuild(Exception failure, String requiredSpace) {
    if (DiskFullException.isCauseOf(failure)) {
      return CommandFailure.failed(
          "There is no room to rebuild the groups.",
          "Name a folder with room for " + requiredSpace + " with --work-dir.",
          failure);
    }
    return of(
        failure instanceof IOException io ? io : new IOException(failure.toString(), failure));
  }

  /**
   * Formats a message as a sentence with a final period. Only a few known English words are
   * capitalized, so that a leading path or object name is left unchanged.
   */
  public static String toSentence(String text) {
    String punctuated = text.endsWith(".") ? text : text + ".";
    return punctuated.matches("(?s)(cannot|wrong|the|several|there|another|no|a) .*")
        ? Character.toUpperCase(punctuated.charAt(0)) + punctuated.substring(1)
        : punctuated;
  }
}
