package dev.flotilla.transfer.live;

import dev.flotilla.transfer.resp.RedisEndpoint;
import java.util.Map;

/**
 * The destination of a live Redis migration: the Flotilla cluster for an import, or a Redis server
 * for an export. It supports the given number of databases, at most sixteen.
 */
public record CopyTarget(
    RedisEndpoint server, int maxValueBytes, int databases, boolean isFlotilla) {
  public CopyTarget withNewConnection() {
    RedisEndpoint endpoint = server.withHost(server.address().host(), server.address().port());
    endpoint.raiseMaxBulkStringBytes(maxValueBytes);
    return new CopyTarget(endpoint, maxValueBytes, databases, isFlotilla);
  }

  String name() {
    return isFlotilla ? "this cluster" : "the target";
  }

  /** Returns whether the destination may evict this database's keys, or false if INFO is silent. */
  boolean mayEvict(int database) {
    var _ =
        server.inDatabase(database); // Flotilla's INFO reports the policy of the selected database.
    Map<String, String> info = server.info();
    boolean hasPolicy = !info.getOrDefault("maxmemory_policy", "noeviction").equals("noeviction");
    // INFO shows no policy if a Flotilla quota evicts from only part of the database, or if a
    // hosted Redis service hides the setting. Past evictions are then the only evidence.
    return !info.getOrDefault("evicted_keys", "0").equals("0")
        || (hasPolicy && (isFlotilla || !"0".equals(info.get("maxmemory"))));
  }

  long evictedKeys() {
    // SourceState serves only to parse the INFO field here.
    return new SourceState(server.info(), 0).number("evicted_keys").orElse(0);
  }

  String evictionWarning() {
    return isFlotilla
        ? "warning: this cluster has a quota that evicts, so it may not keep all of these keys."
        : "warning: the target evicts keys at its maxmemory, so it may not keep all of them.";
  }

  /** Returns the error message, with advice, for a migration whose keys may have been evicted. */
  String evictionError() {
    return isFlotilla
        ? "This cluster may have evicted keys that were copied. Remove the quota that evicts, copy again with --overwrite, and set it afterwards."
        : "The target may have evicted keys that were copied. Raise its maxmemory, and copy again with --overwrite.";
  }

  /** Returns the message for a key whose database number the destination does not support. */
  String missingDatabaseMessage() {
    return databases == 1
        ? name() + " has only the database 0"
        : name() + " has the databases 0 to " + (databases - 1);
  }
}
