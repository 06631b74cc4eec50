package dev.flotilla.client;

/**
 * Leadership won in an election: a {@link Lock} whose holder publishes a value. Its {@linkplain
 * #token fencing token} is greater than that of every previous leader, and {@link #close} resigns.
 *
 * {@snippet :
 * try (Leadership leadership = client.keyspace().elect("scheduler", "10.0.0.7:9000")) {
 *   System.out.println("I lead in term " + leadership.token());
 * }
 * }
 */
public final class Leadership extends Lock {
  private final LockQueueEntry queueEntry;

  Leadership(LockQueueEntry queueEntry) {
    super(queueEntry);
    this.queueEntry = queueEntry;
  }

  /**
   * Replaces the value that other clients see.
   *
   * {@snippet :
   * client.keyspace().elect("scheduler", "starting").proclaim("10.0.0.7:9000");
   * }
   *
   * @throws NotAppliedException when the write had no effect, including after the leadership was
   *     lost
   */
  public void proclaim(String value) {
    queueEntry.put(Utf8.of(value));
  }
}
