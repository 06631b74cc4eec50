package dev.flotilla.system.soak;

/**
 * What one of the {@link PacedClients} does with connections of type {@code C}. A wrong result is
 * thrown as an {@link AssertionError}, and a failed request as the protocol's exception.
 */
interface SoakWorkload<C> {
  /** Runs one operation, such as a write together with the read that checks its predecessor. */
  void step(C connection) throws Exception;

  /** Checks the final state, once all clients have stopped. */
  default void verify(C connection) throws Exception {}
}
