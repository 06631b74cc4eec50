package dev.flotilla.control.cluster;

import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.proto.admin.v1.NodeStatus;
import org.jspecify.annotations.Nullable;

/** The result of a status request to a node. */
public sealed interface NodeAnswer {

  record Answered(NodeStatus status) implements NodeAnswer {}

  /**
   * The node gave no status.
   *
   * @param reason a text for people, such as {@code does not answer}
   * @param connectFailure why no connection was made although the node may be running, if known
   */
  record Unreachable(Kind kind, String reason, @Nullable ConnectFailure connectFailure)
      implements NodeAnswer {
    public static final Unreachable DOWN = new Unreachable(Kind.DOWN, "down", null);
    public static final Unreachable TIMED_OUT =
        new Unreachable(Kind.TIMED_OUT, "does not answer", null);
    public static final Unreachable OTHER_SECRET =
        new Unreachable(Kind.OTHER_SECRET, "lacks the cluster's secret", null);

    public enum Kind {
      /** The connection was refused or broke. */
      DOWN,
      TIMED_OUT,
      OTHER_SECRET,
      OTHER
    }

    public Unreachable(ConnectFailure failure) {
      this(Kind.OTHER, failure.text(), failure);
    }

    public static Unreachable other(String reason) {
      return new Unreachable(Kind.OTHER, reason, null);
    }
  }
}
