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

  private final Waiters waiters;
  private final Command command;
  final WaitingGroup group;
  final long ticket;

  /** The lines whose rounds wait for the current run, and a ticket from its start. */
  private final List<WaitingLine> turns = new ArrayList<>(1);

  private long runTicket;
  @Nullable Cancellable timeout;
  private boolean overdue;
  private boolean gone;

  Waiter(Waiters waiters, Command command, WaitingGroup group, long ticket) {
    this.group = group;
    this.ticket = ticket;
    this.waiters = waiters;
    this.command = command;
  }

  void takeTurn(WaitingLine line) {
    boolean idle = turns.isEmpty();
    turns.add(line);
    if (idle) {
      runTicket = waiters.newTicket();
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
    List<WaitingLine> ended = List.copyOf(turns);
    long started = runTicket;
    turns.clear();
    ended.forEach(line -> line.turnEnded(foundNothing, started));
  }
}
