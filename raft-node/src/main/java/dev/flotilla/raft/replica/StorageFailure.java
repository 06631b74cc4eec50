package dev.flotilla.raft.replica;

/**
 * Thrown when the node's disk has failed or is damaged. The node must stop, because a failed fsync
 * cannot be retried safely (hazard H32 in docs/internals/hazards.md).
 */
public final class StorageFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public StorageFailure(String operation, Throwable cause) {
    super(operation, cause);
  }
}
