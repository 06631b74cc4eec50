package dev.flotilla.balancer.access;

/** Signals that a change of users or roles was rejected and had no effect. */
public final class AccessChangeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The reason for the rejection. The texts match etcd's, because etcd clients compare them. */
  public enum Reason {
    USER_EXISTS("user name already exists"),
    NO_SUCH_USER("user name not found"),
    NO_USER_NAME("user name is empty"),
    ROLE_EXISTS("role name already exists"),
    NO_SUCH_ROLE("role name not found"),
    NO_ROLE_NAME("role name is empty"),
    ROLE_NOT_GRANTED("role is not granted to the user"),
    /** The role does not have the permission that is to be revoked. */
    PERMISSION_NOT_GRANTED("permission is not granted to the role"),
    /** A request to grant a permission does not specify one. */
    PERMISSION_NOT_GIVEN("permission not given"),
    NO_ROOT_USER("root user does not exist"),
    NO_ROOT_ROLE("root user does not have root role"),
    /** The change would remove the root user's access. */
    NEEDED_FOR_MANAGEMENT("invalid auth management"),
    /** Every attempt conflicted with a concurrent change. */
    BUSY("too many changes at once"),
    NOT_FINALIZED(
        "a grant for one keyspace needs level 9; once all processes run release 0.8, run `flotilla upgrade finalize`"),
    TOO_MANY_ENTRIES("too many users and roles"),
    READ_ONLY("users and roles come from a file, or this cluster has no place for them");

    private final String text;

    Reason(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }

  private final Reason reason;

  public AccessChangeException(Reason reason) {
    super(reason.text, null, false, false);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
