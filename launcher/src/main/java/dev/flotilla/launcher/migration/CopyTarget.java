package dev.flotilla.launcher.migration;

/**
 * The server that a copy writes to.
 *
 * @param databases how many of this cluster's sixteen it has
 * @param isOurs whether it is this cluster
 */
record CopyTarget(RedisEndpoint server, int maxValueBytes, int databases, boolean isOurs) {
  String name() {
    return isOurs ? "this cluster" : "the target";
  }

  /** Why a key of a later database is not copied. */
  String lacksDatabase() {
    return databases == 1
        ? name() + " has only the database 0"
        : name() + " has the databases 0 to " + (databases - 1);
  }
}
