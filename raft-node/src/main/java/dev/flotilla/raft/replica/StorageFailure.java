package dev.flotilla.raft.replica;

/** The node's disk failed or is damaged: the node must stop (H32). */
public final class StorageFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public StorageFailure(String operation, Throwable cause) {
    super(operation, cause);
  }
}
