package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * An authenticated identity.
 *
 * @param roles from a JWT or a non-user certificate; if present, they replace the stored user's
 *     roles
 * @param credential hash of the token or password used to log in; revoking it ends access. Empty
 *     for a certificate or a JWT
 * @param validity becomes false when the credential expires, even during a call
 * @param operationsPerSecond the rate limit that goes with {@code roles}; 0 = none
 */
public record Principal(
    String user,
    Set<String> roles,
    ByteString credential,
    BooleanSupplier validity,
    int operationsPerSecond) {
  private static final BooleanSupplier ALWAYS = () -> true;

  public Principal {
    roles = Set.copyOf(roles);
  }

  /** A principal without a rate limit of its own. */
  public Principal(
      String user, Set<String> roles, ByteString credential, BooleanSupplier validity) {
    this(user, roles, credential, validity, 0);
  }

  /** A principal that does not expire. */
  public Principal(String user, Set<String> roles, ByteString credential) {
    this(user, roles, credential, ALWAYS);
  }

  public boolean isValid() {
    return validity.getAsBoolean();
  }
}
