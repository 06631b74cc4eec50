package dev.flotilla.transfer;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when an import file is corrupt and cannot be read any further. The keys before the
 * corruption are still written.
 */
public final class DamagedInputException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Supplier<String> advice;

  /**
   * Creates the exception. The {@code advice} for the user is requested after the preceding keys
   * are written, so that it can include their count.
   */
  public DamagedInputException(String message, Supplier<String> advice, @Nullable Exception cause) {
    super(message, cause);
    this.advice = advice;
  }

  public TransferException toTransferException() {
    return TransferException.failed(String.valueOf(getMessage()), advice.get(), this);
  }
}
