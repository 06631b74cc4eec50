package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * An authenticated identity.
 *
 * @param roles the roles that a JWT or a certificate itself grants, such as admin or monitor, or
 *     empty to use the roles that the cluster has stored for {@code user}
 * @param credential the hash of the token or password that was used to log in, so that revocation
 *     ends access; empty for a certificate or a JWT
 * @param validity returns false once the credential has expired, even during a call
 * @param operationsPerSecond the rate limit that applies with {@code roles}, or 0 for no limit
 */
public record Principal(
    String user,
    Set<String> roles,
    ByteString credential,
    BooleanSupplier validity,
    int operationsPerSecond) {
  private static final BooleanSupplier ALWAYS_VALID = () -> true;

  public Principal {
    roles = Set.copyOf(roles);
  }

  /** Creates a principal without an explicit rate limit. */
  public Principal(
      String user, Set<String> roles, ByteString credential, BooleanSupplier validity) {
    this(user, roles, credential, validity, 0);
  }

  /** Creates a principal that does not expire. */
  public Principal(String user, Set<String> roles, ByteString credential) {
    this(user, roles, credential, ALWAYS_VALID);
  }

  public boolean isValid() {
    return validity.getAsBoolean();
  }
}
