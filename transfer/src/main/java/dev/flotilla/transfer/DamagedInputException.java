package dev.flotilla.transfer;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A file cannot be read any further. The keys before the damage are still written. */
public final class DamagedInputException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Supplier<String> advice;

  /**
   * @param advice is asked once the earlier keys are written, so that it can count them
   */
  public DamagedInputException(String message, Supplier<String> advice, @Nullable Exception cause) {
    super(message, cause);
    this.advice = advice;
  }

  TransferException withAdvice() {
    return TransferException.failed(String.valueOf(getMessage()), advice.get(), this);
  }
}
