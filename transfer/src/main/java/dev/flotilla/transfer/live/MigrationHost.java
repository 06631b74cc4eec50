package dev.flotilla.transfer.live;

import dev.flotilla.transfer.CopyProgress;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** The operator's terminal and the clock of a live copy. */
public interface MigrationHost {
  /** Prints a step or the result. */
  void line(String text);

  /** Prints a line that tells the operator what to do, also if the result is JSON. */
  void prompt(String text);

  void problem(String text);

  CopyProgress progress(String verb);

  /** Is called before the first write, after which an interruption leaves a partial copy. */
  void beginWriting();

  /** From this call on, Ctrl-C asks for the cutover. The result tells whether it was pressed. */
  BooleanSupplier catchStop();

  long nanoTime();

  long currentTimeMillis();

  void sleep(Duration time) throws InterruptedException;
}
