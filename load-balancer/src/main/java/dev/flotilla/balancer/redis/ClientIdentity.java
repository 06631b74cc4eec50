package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.http.CertificateCheck;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.admin.v1.MassDeletion;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.KeyPermissions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The authentication state of a Redis connection, based on its TLS certificate or the token that it
 * sent with AUTH. As with the balancer's other protocols, a token takes effect only while
 * authentication is enabled; otherwise a TLS port requires a certificate. Permissions are looked up
 * for each command, so revocation and expiry apply immediately.
 */
final class ClientIdentity {
  static final String DEFAULT_USER = "default";

  private static final Reply NO_AUTH = Reply.error("NOAUTH Authentication required.");
  private static final Reply NO_CERTIFICATE =
      Reply.error("NOAUTH show a client certificate; flotilla cert create makes one");
  private static final Reply WRONG_PASSWORD =
      Reply.error("WRONGPASS invalid username-password pair or user is disabled.");
  private static final Reply NO_PASSWORD =
      Reply.error(
          "ERR AUTH <password> called without any password configured for the default user. Are you"
              + " sure your configuration is correct?");

  private record CallerKeyPermissions(Caller caller, Permissions granted, AuditTrail trail)
      implements KeyPermissions {
    @Override
    public String user() {
      Principal principal = caller.principal();
      return principal == null ? "" : principal.user();
    }

    @Override
    public boolean audit(String command, List<ByteString> keys) {
      return trail.logOperation(caller, auditName(command), keys);
    }

    /** Returns whether the user may delete keys in bulk, as with FLUSHDB. */
    @Override
    public boolean mayMassDelete() {
      return granted.mayMassDelete();
    }

    @Override
    public boolean auditMassDeletion(String operation) {
      return trail.logMassDeletion(caller, MassDeletion.newBuilder().setOperation(operation));
    }

    @Override
    public boolean isAudited(boolean write) {
      return trail.logsOperations(write);
    }

    @Override
    public boolean mayRead(ByteString key) {
      return granted.mayRead(key);
    }

    @Override
    public boolean mayRead(KeyInterval keys) {
      return granted.mayRead(keys);
    }

    @Override
    public boolean mayWrite(ByteString key) {
      return granted.mayWrite(key);
    }

    @Override
    public boolean mayWrite(KeyInterval keys) {
      return granted.mayWrite(keys);
    }
  }

  private final AdmissionControl admission;

  private final ConnectionQuota quota;

  private final boolean allowsAnonymous;
  private boolean lacksCertificate;

  /** The identity that the certificate proves. */
  private volatile @Nullable Principal certificate;

  private volatile @Nullable Principal token;

  ClientIdentity(
      AdmissionControl admission, ConnectionQuota quota, boolean tls, boolean allowsAnonymous) {
    this.allowsAnonymous = allowsAnonymous;
    this.admission = admission;
    this.quota = quota;
    this.lacksCertificate = tls;
  }

  /** Reads the client certificate after the TLS handshake has completed. */
  void readCertificate(@Nullable SSLSession session) {
    lacksCertificate = !CertificateCheck.isAcceptedClient(session);
    certificate = CertificateCheck.principal(session);
  }

  /** Writes to the audit trail that the connection may not read or write a key. */
  void logDenial(ByteString key, boolean write) {
    Permit permit = permit();
    permit.audit().logDenial(permit.caller(), write ? "redis write" : "redis read", List.of(key));
  }

  /** Returns the admission permit for the connection's principal under the current access rules. */
  @SuppressWarnings("ReferenceEquality") // identity comparison is intended
  Permit permit() {
    Principal current = principal(rules());
    if (current != quota.permit().caller().principal()) {
      quota.switchPrincipal(current);
    }
    return quota.permit();
  }

  /** The caller as of the last call of {@link #permit}. */
  Caller caller() {
    return quota.permit().caller();
  }

  private AccessRules rules() {
    return admission.access().rules();
  }

  boolean isAuthenticated() {
    return hasPrivilege(Privilege.USER);
  }

  /** Whether the connection has logged in, or its port serves anonymous clients. */
  boolean mayUsePort() {
    return allowsAnonymous || isAuthenticated();
  }

  boolean hasPrivilege(Privilege privilege) {
    return !(lacksCertificate && rules().isAuthDisabled())
        && permit().permissions().includes(privilege);
  }

  /** The error for a command of an unauthenticated connection. */
  Reply authError() {
    return rules().isAuthDisabled() ? NO_CERTIFICATE : NO_AUTH;
  }

  /** Whether the connection is unauthenticated, and a token would be enough. */
  boolean lacksToken() {
    return !isAuthenticated() && authError().equals(NO_AUTH);
  }

  private @Nullable Principal principal(AccessRules rules) {
    Principal owner = token;
    return owner == null || rules.isAuthDisabled() ? certificate : owner;
  }

  /**
   * Returns the current key permissions. Any thread may call this, because Pub/Sub delivery and
   * blocked commands check permissions too.
   */
  KeyPermissions keyPermissions() {
    AccessRules rules = rules();
    Caller caller = caller().withPrincipal(principal(rules));
    return new CallerKeyPermissions(caller, caller.permissions(rules), admission.audit());
  }

  /**
   * Returns a test of whether this user may see the size of a key range: any range with OBSERVE,
   * and otherwise the readable ones. Any thread may use the result.
   */
  Predicate<KeyInterval> sizeVisibilityFilter() {
    return hasPrivilege(Privilege.OBSERVE) ? _ -> true : keyPermissions()::mayRead;
  }

  /** Like {@link #sizeVisibilityFilter}, for the keys of a quota. Other users' are never shown. */
  Predicate<KeyInterval> quotaVisibilityFilter() {
    return sizeVisibilityFilter().and(permit().permissions()::maySeeQuota);
  }

  /** Returns a command's name in the audit log. The given name has "|" before a subcommand. */
  static String auditName(String command) {
    return "redis " + command.replace('|', ' ');
  }

  String user() {
    return Objects.requireNonNullElse(principalName(), DEFAULT_USER);
  }

  /** Returns the user's name. Unlike {@link #user}, this is null for an anonymous connection. */
  @Nullable String principalName() {
    Principal principal = permit().caller().principal();
    return principal == null ? null : principal.user();
  }

  /** Returns the fetch of the JWT keys that {@link #logIn} needs, or null without one. */
  @Nullable CompletableFuture<Void> awaitJwtKeys(ByteString password) {
    return admission.access().awaitJwtKeys(bearer(password));
  }

  /**
   * Logs in with a token as the password. A failure leaves the identity unchanged.
   *
   * @param user the token's owner, {@code default}, or null if the client gave no user name
   * @return OK or an error
   */
  Reply logIn(@Nullable String user, ByteString password) {
    AccessRules rules = rules();
    if (rules.isAuthDisabled() && lacksCertificate) {
      return authError();
    }
    boolean anyOwner = user == null || user.equals(DEFAULT_USER);
    Optional<Principal> owner =
        admission
            .access()
            .identify(rules, bearer(password))
            .filter(principal -> anyOwner || principal.user().equals(user));
    if (owner.isPresent()) {
      // Stored even while authentication is off, so that enabling it does not interrupt clients.
      token = owner.get();
      return Reply.OK;
    }
    if (rules.isAuthDisabled() && anyOwner) {
      return user == null ? NO_PASSWORD : Reply.OK; // like Redis without a password
    }
    admission.audit().logFailedLogin(permit().caller(), "unknown token");
    return WRONG_PASSWORD;
  }

  private static String bearer(ByteString token) {
    return "Bearer " + token.toStringUtf8();
  }

  /** Discards the token. The certificate remains in effect. */
  void logOut() {
    token = null;
  }
}
