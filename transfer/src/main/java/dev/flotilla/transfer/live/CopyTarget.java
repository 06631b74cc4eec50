package dev.flotilla.transfer.live;

import dev.flotilla.transfer.resp.RedisEndpoint;
import java.util.Map;

/**
 * The server that a copy writes to.
 *
 * @param databases how many of this cluster's sixteen it has
 * @param isOurs whether it is this cluster
 */
public record CopyTarget(RedisEndpoint server, int maxValueBytes, int databases, boolean isOurs) {
  public CopyTarget withOwnConnection() {
    RedisEndpoint own = server.at(server.address().host(), server.address().port());
    own.expectStringsOf(maxValueBytes);
    return new CopyTarget(own, maxValueBytes, databases, isOurs);
  }

  String name() {
    return isOurs ? "this cluster" : "the target";
  }

  /** Whether it may delete keys of this database to make room. False if INFO does not tell. */
  boolean mayEvict(int database) {
    var _ = server.in(database); // this cluster tells the policy of the selected database
    Map<String, String> info = server.info();
    boolean hasPolicy = !info.getOrDefault("maxmemory_policy", "noeviction").equals("noeviction");
    // A quota on a part of a database, and a policy that a service hides, show only by evictions.
    return !info.getOrDefault("evicted_keys", "0").equals("0")
        || (hasPolicy && (isOurs || !"0".equals(info.get("maxmemory"))));
  }

  long evictedKeys() {
    return new SourceState(server.info(), 0).number("evicted_keys").orElse(0);
  }

  String evictionWarning() {
    return isOurs
        ? "warning: this cluster has a quota that evicts, so it may not keep all of these keys."
        : "warning: the target evicts keys at its maxmemory, so it may not keep all of them.";
  }

  /** Why keys may be missing, and what to do. */
  String evictionObstacle() {
    return isOurs
        ? "This cluster may have evicted keys that were copied. Remove the quota that evicts, copy again with --overwrite, and set it afterwards."
        : "The target may have evicted keys that were copied. Raise its maxmemory, and copy again with --overwrite.";
  }

  /** Why a key of a later database is not copied. */
  String lacksDatabase() {
    return databases == 1
        ? name() + " has only the database 0"
        : name() + " has the databases 0 to " + (databases - 1);
  }
}
