package dev.flotilla.redis.waiting;

import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A blocked command. It keeps its place in its lines while it runs again. */
public final class Waiter {
  /** The command itself. */
  public interface Command {
    /**
     * Puts it into a lane. The caller must later hear {@link #foundNothing} or {@link #leave}, but
     * not during this call.
     */
    void runAgain();

    /** Its time is over, and it is in no lane. It has left its lines. */
    void giveUp();
  }

  /**
   * A round that waits for the end of the current run.
   *
   * @param fresh whether the run started after the round, so that it reads what caused the round
   */
  private record Turn(WaitingLine line, boolean fresh) {}

  private final Waiters waiters;
  private final Command command;
  final List<WaitingLine> lines = new ArrayList<>(1);
  private final List<Turn> turns = new ArrayList<>(1);
  @Nullable Cancellable timeout;
  private boolean overdue;
  private boolean gone;

  Waiter(Waiters waiters, Command command) {
    this.waiters = waiters;
    this.command = command;
  }

  void takeTurn(WaitingLine line) {
    boolean idle = turns.isEmpty();
    turns.add(new Turn(line, idle));
    if (idle) {
      command.runAgain();
    }
  }

  /** Its run has ended, and it would block again. */
  public void foundNothing() {
    if (overdue) {
      remove();
    }
    endTurns(true);
    if (overdue) {
      command.giveUp();
    }
  }

  /** It has its answer, or its connection has closed. */
  public void leave() {
    remove();
    endTurns(false);
  }

  /** Ends the wait. A run that is under way may still find something, so it is awaited. */
  public void expire() {
    if (gone) {
      return;
    }
    overdue = true;
    if (turns.isEmpty()) {
      remove();
      command.giveUp();
    }
  }

  private void remove() {
    if (!gone) {
      gone = true;
      if (timeout != null) {
        timeout.cancel();
      }
      waiters.remove(this);
    }
  }

  private void endTurns(boolean foundNothing) {
    List<Turn> ended = List.copyOf(turns);
    turns.clear();
    for (Turn turn : ended) {
      turn.line.turnEnded(foundNothing, turn.fresh);
    }
  }
}
