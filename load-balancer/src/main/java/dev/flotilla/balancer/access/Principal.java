package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Who somebody is.
 *
 * @param roles given by a JWT, or by a certificate that is not a user's; then the user's own do not
 *     count
 * @param credential the stored hash that the user has logged in with, and is known by for as long
 *     as the user has it; empty = by a certificate or a JWT
 * @param validity turns false when the proof of identity ends, also during a call
 */
public record Principal(
    String user, Set<String> roles, ByteString credential, BooleanSupplier validity) {
  private static final BooleanSupplier ALWAYS = () -> true;

  public Principal {
    roles = Set.copyOf(roles);
  }

  /** Somebody whose rights end by a change of the rules only. */
  public Principal(String user, Set<String> roles, ByteString credential) {
    this(user, roles, credential, ALWAYS);
  }

  public boolean isValid() {
    return validity.getAsBoolean();
  }
}
