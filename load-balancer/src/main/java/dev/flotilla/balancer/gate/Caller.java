package dev.flotilla.balancer.gate;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import org.jspecify.annotations.Nullable;

/** Who sends requests, and from where. Thread-safe. */
public final class Caller {
  final Usage usage;
  private final String address;
  private final @Nullable Principal principal;
  private volatile Resolved resolved = new Resolved(AccessRules.OPEN, Permissions.NONE);

  /** What the rules of some time say about this caller. */
  private record Resolved(AccessRules rules, Permissions permissions) {}

  Caller(Usage usage, String address, @Nullable Principal principal) {
    this.usage = usage;
    this.address = address;
    this.principal = principal;
  }

  public String address() {
    return address;
  }

  /** Null = has not logged in. */
  public @Nullable Principal principal() {
    return principal;
  }

  /** For the audit log: the user and the address, or the address alone. */
  public String name() {
    return principal == null ? address : principal.user() + "@" + address;
  }

  /** Whether the caller is known by a certificate that is no operator's. */
  boolean isByLesserCertificate() {
    return principal != null
        && principal.credential().isEmpty()
        && !principal.roles().contains(AccessRules.ROOT);
  }

  /** Whether the caller has logged in with something that is no longer valid. */
  public boolean hasExpired() {
    return principal != null && !principal.isValid();
  }

  Permissions permissions(AccessRules rules) {
    if (hasExpired()) {
      return Permissions.NONE;
    }
    Resolved known = resolved;
    if (known.rules != rules) {
      known =
          new Resolved(rules, principal == null ? Permissions.NONE : rules.permissions(principal));
      resolved = known;
    }
    return known.permissions;
  }
}
