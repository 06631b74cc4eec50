package dev.flotilla.client;

import java.util.concurrent.CompletableFuture;

/**
 * Leadership won in an election. It is lost when its lease is not renewed in time; see {@link Lock}
 * for the consequences.
 *
 * {@snippet :
 * try (Leadership leadership = client.keyspace().elect("scheduler", "10.0.0.7:9000")) {
 *   System.out.println("I lead in term " + leadership.token());
 * }
 * }
 */
public final class Leadership implements AutoCloseable {
  private final Claim claim;

  Leadership(Claim claim) {
    this.claim = claim;
  }

  /**
   * The fencing token: greater than that of every previous leader.
   *
   * {@snippet :
   * long term = client.keyspace().elect("scheduler", "me").token();
   * }
   */
  public long token() {
    return claim.token();
  }

  /**
   * Whether this process is still the leader. Uses the local clock, and becomes false before
   * another leader can be elected.
   *
   * {@snippet :
   * boolean leads = client.keyspace().elect("scheduler", "me").isHeld();
   * }
   */
  public boolean isHeld() {
    return claim.isHeld();
  }

  /**
   * Replaces the value that others see.
   *
   * {@snippet :
   * client.keyspace().elect("scheduler", "starting").proclaim("10.0.0.7:9000");
   * }
   *
   * @throws NotAppliedException also when the leadership is lost
   */
  public void proclaim(String value) {
    claim.put(value);
  }

  /**
   * Completes when the leadership or the client is closed, or the leadership is lost. Dependent
   * stages run on the client's own threads and must not block.
   *
   * {@snippet :
   * client.keyspace().elect("scheduler", "me").ended().thenRun(() -> System.exit(1));
   * }
   */
  public CompletableFuture<Void> ended() {
    return claim.ended();
  }

  /**
   * Resigns.
   *
   * {@snippet :
   * client.keyspace().elect("scheduler", "me").close();
   * }
   */
  @Override
  public void close() {
    claim.close();
  }
}
