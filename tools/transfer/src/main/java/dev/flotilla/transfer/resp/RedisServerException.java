package dev.flotilla.transfer.resp;

import dev.flotilla.redis.resp.Reply;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A failure of a server that a live copy talks to. Its causes select the advice for the user. */
public abstract sealed class RedisServerException extends RuntimeException
    permits OutageException, RefusalException {
  private static final long serialVersionUID = 1;

  public enum Cause {
    UNKNOWN_HOST,
    /** The server's certificate does not name its host. */
    WRONG_NAME,
    /** The server's certificate is of another authority, or is not valid now. */
    UNTRUSTED,
    /** A connection with TLS failed, for whatever reason. */
    TLS,
    /** A login is missing or was refused, or lacks a permission. */
    LOGIN,
    OUT_OF_MEMORY,
    SLOTS_MOVED,
    UNKNOWN_COMMAND,
    CLUSTER_REFUSED,
    /** The server refused a command without which its keys cannot be listed. */
    LISTING_REFUSED,
    FAILOVER,
    NO_SENTINEL,
    UNKNOWN_MASTER,
    NO_QUORUM,
    /** The changes of a Flotilla cluster cannot be watched. */
    NO_WATCH;

    /** Classifies a server's error. */
    public static Set<Cause> of(Reply reply) {
      if (!(reply instanceof Reply.Failure failure)) {
        return Set.of();
      }
      return switch (failure.code()) {
        case "NOAUTH", "NOPERM" -> Set.of(LOGIN);
        case "OOM" -> Set.of(OUT_OF_MEMORY);
        case "MOVED", "ASK" -> Set.of(SLOTS_MOVED);
        default -> {
          if (failure.explanation().contains("No such master")) {
            yield Set.of(UNKNOWN_MASTER);
          }
          yield RedisReplies.isUnknownCommand(reply) ? Set.of(UNKNOWN_COMMAND) : Set.of();
        }
      };
    }
  }

  private final EnumSet<Cause> causes = EnumSet.noneOf(Cause.class);

  RedisServerException(String message, @Nullable Exception cause) {
    super(message, cause);
    if (cause instanceof RedisServerException known) {
      causes.addAll(known.causes);
    }
  }

  public RedisServerException with(Cause cause) {
    return with(Set.of(cause));
  }

  public RedisServerException with(Set<Cause> more) {
    causes.addAll(more);
    return this;
  }

  public Set<Cause> causes() {
    return Set.copyOf(causes);
  }
}
