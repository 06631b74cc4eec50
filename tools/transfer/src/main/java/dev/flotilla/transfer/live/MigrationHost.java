package dev.flotilla.transfer.live;

import dev.flotilla.transfer.CopyProgress;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** The environment of a live Redis migration: the operator's terminal and the clock. */
public interface MigrationHost {
  /** Prints a progress message or the result. */
  void printLine(String text);

  /** Prints an instruction for the operator, even if the output format is JSON. */
  void prompt(String text);

  void printProblem(String text);

  /** Returns a progress display for one phase, with a verb such as "copied". */
  CopyProgress progress(String verb);

  /** Called before the first write, after which an interruption leaves a partial copy. */
  void beginWriting();

  /**
   * Makes Ctrl-C request the cutover instead of ending the process. The returned supplier reports
   * whether it has been pressed.
   */
  BooleanSupplier installStopHandler();

  long nanoTime();

  long currentTimeMillis();

  void sleep(Duration time) throws InterruptedException;
}
