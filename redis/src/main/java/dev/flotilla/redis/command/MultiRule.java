package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.Predicate;

/**
 * Restricts what may share a MULTI with a local command. Such a command runs after the commit, so
 * it is refused wherever that would give another result than running it in its place.
 *
 * @param appliesTo tests the command's arguments
 */
public record MultiRule(Kind kind, Predicate<List<ByteString>> appliesTo) implements CommandTrait {
  public static final MultiRule AFTER_KEYS = new MultiRule(Kind.AFTER_KEYS, _ -> true);
  public static final MultiRule WITHOUT_WRITES = new MultiRule(Kind.WITHOUT_WRITES, _ -> true);

  public enum Kind {
    /** The command changes what later commands do. */
    AFTER_KEYS("must follow all commands on keys", CommandSpec::needsCluster),
    /** The command concerns blocked clients, whom the commit of a write may have served. */
    WITHOUT_WRITES("cannot be combined with writes", CommandSpec::mayWrite),
    /** The command changes how replies are encoded. */
    ALONE("must be the only command", _ -> true);

    private final String requirement;
    private final Predicate<CommandSpec> excluded;

    Kind(String requirement, Predicate<CommandSpec> excluded) {
      this.requirement = requirement;
      this.excluded = excluded;
    }

    public boolean excludesEarlier(CommandSpec other) {
      return this != AFTER_KEYS && excludesLater(other);
    }

    public boolean excludesLater(CommandSpec other) {
      return excluded.test(other);
    }

    public String error(CommandSpec restricted) {
      return "ERR in a MULTI, '" + restricted.name() + "' " + requirement;
    }
  }
}
