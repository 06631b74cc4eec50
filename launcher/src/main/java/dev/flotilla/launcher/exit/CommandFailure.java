package dev.flotilla.launcher.exit;

import dev.flotilla.common.text.Failures;
import dev.flotilla.server.ServerException;
import dev.flotilla.transfer.TransferException;
import org.jspecify.annotations.Nullable;

/**
 * A command's failure that is reported to the user without a stack trace. The message says what is
 * wrong, and the advice says what to do next.
 */
public class CommandFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int exitCode;
  private final String advice;

  public CommandFailure(int exitCode, String message, String advice) {
    this(exitCode, message, advice, null);
  }

  public CommandFailure(int exitCode, String message, String advice, @Nullable Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
    this.advice = advice;
  }

  /** Converts a server's failure, choosing the exit code from the failure's reason. */
  public static CommandFailure of(ServerException failure) {
    int exitCode =
        switch (failure.reason()) {
          case CONFIGURATION -> ExitCode.BAD_CONFIGURATION;
          case ARGUMENT -> ExitCode.USAGE;
          case NOT_FOUND -> ExitCode.NOT_FOUND;
          case STORAGE -> ExitCode.STORAGE;
          case OTHER -> ExitCode.FAILED;
        };
    return new CommandFailure(exitCode, failure.text(), failure.advice(), failure);
  }

  /** Converts the failure of an import or export. */
  public static CommandFailure of(TransferException failure) {
    int exitCode =
        switch (failure.reason()) {
          case USAGE -> ExitCode.USAGE;
          case UNAVAILABLE -> ExitCode.NO_QUORUM;
          case OTHER -> ExitCode.FAILED;
        };
    return new CommandFailure(
        exitCode, String.valueOf(failure.getMessage()), failure.advice(), failure);
  }

  public static CommandFailure usage(String message, String advice) {
    return new CommandFailure(ExitCode.USAGE, message, advice);
  }

  public static CommandFailure failed(String message, String advice) {
    return new CommandFailure(ExitCode.FAILED, message, advice);
  }

  public static CommandFailure failed(String message, String advice, Throwable cause) {
    return new CommandFailure(ExitCode.FAILED, message, advice, cause);
  }

  public static CommandFailure notFound(String message, String advice) {
    return new CommandFailure(ExitCode.NOT_FOUND, message, advice);
  }

  public static CommandFailure noQuorum(String message, String advice) {
    return new CommandFailure(ExitCode.NO_QUORUM, message, advice);
  }

  public static CommandFailure badConfiguration(String message, String advice) {
    return new CommandFailure(ExitCode.BAD_CONFIGURATION, message, advice);
  }

  public final int exitCode() {
    return exitCode;
  }

  public final String advice() {
    return advice;
  }

  /** Returns the message, or the class name if there is no message. */
  public final String text() {
    String message = getMessage();
    return message == null ? getClass().getSimpleName() : Failures.withoutClassNames(message);
  }
}
