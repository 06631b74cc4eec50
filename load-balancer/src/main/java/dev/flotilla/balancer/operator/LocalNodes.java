package dev.flotilla.balancer.operator;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The node processes of a local cluster, for fault injection. Available only if the balancer was
 * started with {@code --enable-chaos}.
 */
public interface LocalNodes {

  enum Action {
    /** Like {@code kill -9}. */
    KILL,
    /** Like {@code kill -STOP}. */
    PAUSE,
    RESUME,
    /** Starts the process; a running one is first stopped with SIGTERM. */
    RESTART,
    /** Isolates the node from the other nodes. */
    PARTITION,
    HEAL;

    /** Parses a name such as {@code kill}; empty when unknown. */
    public static Optional<Action> parse(String text) {
      return Arrays.stream(values()).filter(action -> action.text().equals(text)).findFirst();
    }

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Thrown if an action is not currently possible. The message is a single sentence. */
  final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    public RefusedException(String message) {
      super(message, null, false, false);
    }
  }

  /** Returns the actions that the node's process allows now; none if it has no own process. */
  default List<Action> processActions(String node) {
    return List.of();
  }

  /** Performs an action, and returns one sentence that says what was done. */
  String perform(Action action, String node) throws RefusedException;
}
