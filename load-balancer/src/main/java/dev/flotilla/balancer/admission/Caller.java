package dev.flotilla.balancer.admission;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import org.jspecify.annotations.Nullable;

/** The identity and address of a request's sender. Thread-safe. */
public final class Caller {
  /** Shared by all connections of one user or anonymous address. */
  final Usage usage;

  private final String address;
  private final @Nullable Principal principal;
  private volatile Resolved resolved = new Resolved(AccessRules.OPEN, Permissions.NONE);

  /** The caller's permissions, cached for one version of the rules. */
  private record Resolved(AccessRules rules, Permissions permissions) {}

  Caller(Usage usage, String address, @Nullable Principal principal) {
    this.usage = usage;
    this.address = address;
    this.principal = principal;
  }

  public String address() {
    return address;
  }

  /** Returns the principal, or null if the caller is not authenticated. */
  public @Nullable Principal principal() {
    return principal;
  }

  /** Returns this caller with another principal. Resource usage is still charged to this one. */
  @SuppressWarnings("ReferenceEquality") // identity comparison is intended
  public Caller withPrincipal(@Nullable Principal login) {
    return login == principal ? this : new Caller(usage, address, login);
  }

  /** Returns the caller's name for the audit log: {@code user@address}, or only the address. */
  public String name() {
    return principal == null ? address : principal.user() + "@" + address;
  }

  /** Returns the name of the user or anonymous address whose share of the limits is used. */
  public String shareName() {
    return usage.name;
  }

  /** Whether the caller's credential is no longer valid. */
  public boolean hasExpired() {
    return principal != null && !principal.isValid();
  }

  /** Counts operations against the rate limit, all or none. Returns the refusal, or null. */
  KvAnswer.@Nullable Failed chargeRateLimit(Permissions granted, int operations) {
    int perSecond = granted.operationsPerSecond();
    if (perSecond <= 0 || usage.rate.tryAcquire(operations, perSecond, System.nanoTime())) {
      return null;
    }
    String limit = usage.name + " may execute " + perSecond + " operations a second";
    return operations > perSecond // a retry could never succeed
        ? AdmissionControl.refused(
            FailureCode.TOO_LARGE, limit + ", and the transaction has " + operations)
        : AdmissionControl.refused(FailureCode.OVERLOADED, limit);
  }

  /**
   * Returns the caller's permissions under the given rules. While authentication is disabled,
   * everything is permitted, except that a non-admin TLS certificate may only access keys and read
   * the status. A certificate's principal is recognized by having no credential.
   */
  public Permissions permissions(AccessRules rules) {
    if (rules.isAuthDisabled()) {
      boolean nonAdminCertificate =
          principal != null
              && principal.credential().isEmpty()
              && !principal.roles().contains(AccessRules.ROOT);
      return nonAdminCertificate ? Permissions.NON_ADMIN : Permissions.ALL;
    }
    if (hasExpired()) {
      return Permissions.NONE;
    }
    Resolved cached = resolved;
    if (cached.rules != rules) {
      cached =
          new Resolved(rules, principal == null ? Permissions.NONE : rules.permissions(principal));
      resolved = cached;
    }
    return cached.permissions;
  }
}
