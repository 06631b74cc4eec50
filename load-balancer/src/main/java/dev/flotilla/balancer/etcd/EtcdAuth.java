package dev.flotilla.balancer.etcd;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.flotilla.balancer.access.AccessChangeException;
import dev.flotilla.balancer.access.AccessChangeException.Reason;
import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.KeyGrant;
import dev.flotilla.proto.access.v1.PasswordHash;
import dev.flotilla.proto.access.v1.Role;
import dev.flotilla.proto.access.v1.User;
import dev.flotilla.proto.etcd.v3.AuthDisableRequest;
import dev.flotilla.proto.etcd.v3.AuthDisableResponse;
import dev.flotilla.proto.etcd.v3.AuthEnableRequest;
import dev.flotilla.proto.etcd.v3.AuthEnableResponse;
import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.AuthRoleAddRequest;
import dev.flotilla.proto.etcd.v3.AuthRoleAddResponse;
import dev.flotilla.proto.etcd.v3.AuthRoleDeleteRequest;
import dev.flotilla.proto.etcd.v3.AuthRoleDeleteResponse;
import dev.flotilla.proto.etcd.v3.AuthRoleGetRequest;
import dev.flotilla.proto.etcd.v3.AuthRoleGetResponse;
import dev.flotilla.proto.etcd.v3.AuthRoleGrantPermissionRequest;
import dev.flotilla.proto.etcd.v3.AuthRoleGrantPermissionResponse;
import dev.flotilla.proto.etcd.v3.AuthRoleListRequest;
import dev.flotilla.proto.etcd.v3.AuthRoleListResponse;
import dev.flotilla.proto.etcd.v3.AuthRoleRevokePermissionRequest;
import dev.flotilla.proto.etcd.v3.AuthRoleRevokePermissionResponse;
import dev.flotilla.proto.etcd.v3.AuthUserAddRequest;
import dev.flotilla.proto.etcd.v3.AuthUserAddResponse;
import dev.flotilla.proto.etcd.v3.AuthUserChangePasswordRequest;
import dev.flotilla.proto.etcd.v3.AuthUserChangePasswordResponse;
import dev.flotilla.proto.etcd.v3.AuthUserDeleteRequest;
import dev.flotilla.proto.etcd.v3.AuthUserDeleteResponse;
import dev.flotilla.proto.etcd.v3.AuthUserGetRequest;
import dev.flotilla.proto.etcd.v3.AuthUserGetResponse;
import dev.flotilla.proto.etcd.v3.AuthUserGrantRoleRequest;
import dev.flotilla.proto.etcd.v3.AuthUserGrantRoleResponse;
import dev.flotilla.proto.etcd.v3.AuthUserListRequest;
import dev.flotilla.proto.etcd.v3.AuthUserListResponse;
import dev.flotilla.proto.etcd.v3.AuthUserRevokeRoleRequest;
import dev.flotilla.proto.etcd.v3.AuthUserRevokeRoleResponse;
import dev.flotilla.proto.etcd.v3.AuthenticateRequest;
import dev.flotilla.proto.etcd.v3.AuthenticateResponse;
import dev.flotilla.proto.etcd.v3.Permission;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** etcd's Auth service. It manages the same cluster-wide users and roles as the HTTP API. */
final class EtcdAuth extends AuthGrpc.AuthImplBase {
  private final EtcdStore store;
  private final AccessControl access;

  EtcdAuth(EtcdStore store, AccessControl access) {
    this.store = store;
    this.access = access;
  }

  /** On "authentication is not enabled", etcd's clients continue without credentials. */
  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> client) {
    if (access.rules().isOpen()) {
      client.onError(EtcdErrors.error(Status.FAILED_PRECONDITION, "authentication is not enabled"));
      return;
    }
    Permit permit = EtcdCall.current().permit();
    send(
        access
            .logIn(request.getName(), request.getPassword())
            .thenApply(token -> {
              if (token.isPresent()) {
                return AuthenticateResponse.newBuilder().setToken(token.get()).build();
              }
              // Truncated, because the name is untrusted input.
              String name = JsonBody.shortened(request.getName());
              permit.audit().logInRefused(permit.caller(), "wrong password for " + name);
              throw EtcdErrors.error(
                  Status.INVALID_ARGUMENT, "authentication failed, invalid user ID or password");
            }),
        client);
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> client) {
    change("enable", AccessChanges.enable(), AuthEnableResponse.getDefaultInstance(), client);
  }

  @Override
  public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> client) {
    if (access.rules().isOpen()) {
      read(_ -> AuthDisableResponse.getDefaultInstance(), client);
      return;
    }
    change("disable", AccessChanges.disable(), AuthDisableResponse.getDefaultInstance(), client);
  }

  // ---- users ----

  @Override
  public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> client) {
    AuthUserListResponse.Builder users = AuthUserListResponse.newBuilder();
    access.rules().table().getUsersList().stream()
        .map(User::getName)
        .sorted()
        .forEach(users::addUsers);
    read(_ -> users.build(), client);
  }

  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> client) {
    read(
        table ->
            AuthUserGetResponse.newBuilder()
                .addAllRoles(
                    AccessChanges.user(table, request.getName(), Reason.NO_SUCH_USER)
                        .getRolesList())
                .build(),
        client);
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> client) {
    CompletableFuture<PasswordHash> password =
        request.getPassword().isEmpty()
                || request.getOptions().getNoPassword()
                || request.getName().isEmpty()
            ? CompletableFuture.completedFuture(PasswordHash.getDefaultInstance())
            : access.hash(request.getPassword());
    change(
        "add-user " + request.getName(),
        password.thenApply(hash -> {
          User.Builder user = User.newBuilder().setName(request.getName());
          return AccessChanges.addUser(
              (hash.getIterations() == 0 ? user : user.setPassword(hash)).build());
        }),
        AuthUserAddResponse.getDefaultInstance(),
        client);
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> client) {
    change(
        "remove-user " + request.getName(),
        AccessChanges.removeUser(request.getName()),
        AuthUserDeleteResponse.getDefaultInstance(),
        client);
  }

  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request,
      StreamObserver<AuthUserChangePasswordResponse> client) {
    change(
        "set-password " + request.getName(),
        access
            .hash(request.getPassword())
            .thenApply(hash -> AccessChanges.setPassword(request.getName(), hash)),
        AuthUserChangePasswordResponse.getDefaultInstance(),
        client);
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> client) {
    change(
        "grant-role " + request.getUser() + " " + request.getRole(),
        AccessChanges.grantRole(request.getUser(), request.getRole()),
        AuthUserGrantRoleResponse.getDefaultInstance(),
        client);
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> client) {
    change(
        "revoke-role " + request.getName() + " " + request.getRole(),
        AccessChanges.revokeRole(request.getName(), request.getRole()),
        AuthUserRevokeRoleResponse.getDefaultInstance(),
        client);
  }

  // ---- roles ----

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> client) {
    AuthRoleListResponse.Builder roles = AuthRoleListResponse.newBuilder();
    access.rules().table().getRolesList().stream()
        .map(Role::getName)
        .sorted()
        .forEach(roles::addRoles);
    read(_ -> roles.build(), client);
  }

  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> client) {
    read(
        table -> {
          Role role = AccessChanges.role(table, request.getRole());
          AuthRoleGetResponse.Builder response = AuthRoleGetResponse.newBuilder();
          role.getGrantsList().forEach(grant -> response.addPerm(permission(grant)));
          return response.build();
        },
        client);
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> client) {
    change(
        "add-role " + request.getName(),
        AccessChanges.addRole(request.getName()),
        AuthRoleAddResponse.getDefaultInstance(),
        client);
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> client) {
    change(
        "remove-role " + request.getRole(),
        AccessChanges.removeRole(request.getRole()),
        AuthRoleDeleteResponse.getDefaultInstance(),
        client);
  }

  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request,
      StreamObserver<AuthRoleGrantPermissionResponse> client) {
    change(
        "grant " + request.getName(),
        request.hasPerm()
            ? AccessChanges.grant(request.getName(), grant(request.getPerm()))
            : _ -> {
              throw new AccessChangeException(Reason.PERMISSION_NOT_GIVEN);
            },
        AuthRoleGrantPermissionResponse.getDefaultInstance(),
        client);
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> client) {
    change(
        "revoke " + request.getRole(),
        AccessChanges.revoke(request.getRole(), request.getKey(), request.getRangeEnd()),
        AuthRoleRevokePermissionResponse.getDefaultInstance(),
        client);
  }

  private static KeyGrant grant(Permission permission) {
    Permission.Type type = permission.getPermType();
    return KeyGrant.newBuilder()
        .setKey(permission.getKey())
        .setRangeEnd(permission.getRangeEnd())
        .setRead(type == Permission.Type.READ || type == Permission.Type.READWRITE)
        .setWrite(type == Permission.Type.WRITE || type == Permission.Type.READWRITE)
        .build();
  }

  private static Permission permission(KeyGrant grant) {
    return Permission.newBuilder()
        .setPermType(
            !grant.getWrite()
                ? Permission.Type.READ
                : grant.getRead() ? Permission.Type.READWRITE : Permission.Type.WRITE)
        .setKey(grant.getKey())
        .setRangeEnd(grant.getRangeEnd())
        .build();
  }

  // ---- answers ----

  /** Answers from the rules that this balancer knows. */
  private <A extends Message> void read(
      Function<AccessTable, A> response, StreamObserver<A> client) {
    send(CompletableFuture.completedFuture(access.rules().table()).thenApply(response), client);
  }

  private <A extends Message> void change(
      String text, UnaryOperator<AccessTable> change, A response, StreamObserver<A> client) {
    change(text, CompletableFuture.completedFuture(change), response, client);
  }

  private <A extends Message> void change(
      String text,
      CompletableFuture<UnaryOperator<AccessTable>> change,
      A response,
      StreamObserver<A> client) {
    Permit permit = EtcdCall.current().permit();
    if (permit.audit().refuses()) {
      client.onError(EtcdErrors.error(Status.UNAVAILABLE, "the audit log cannot be written"));
      return;
    }
    send(
        change
            .thenCompose(access::change)
            .whenComplete((_, error) -> {
              String result = error == null ? "done" : String.valueOf(error(error).getMessage());
              permit.audit().admin(permit.caller(), "access " + text, result);
            })
            .thenApply(_ -> response),
        client);
  }

  /** Adds the header, which every response of this service has. */
  private <A extends Message> void send(CompletableFuture<A> response, StreamObserver<A> client) {
    EtcdCall call = EtcdCall.current();
    UnaryResponse.send(
        response
            .exceptionallyCompose(error -> CompletableFuture.failedFuture(error(error)))
            .thenCompose(result ->
                store
                    .state(call.options())
                    .thenApply(state -> withHeader(result, store.header(state)))),
        client);
  }

  @SuppressWarnings("unchecked") // toBuilder() preserves the message type
  private static <A extends Message> A withHeader(A response, ResponseHeader header) {
    FieldDescriptor field = response.getDescriptorForType().findFieldByName("header");
    return (A) response.toBuilder().setField(field, header).build();
  }

  private static StatusRuntimeException error(Throwable error) {
    Throwable cause =
        error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    return switch (cause) {
      case AccessChangeException refused ->
          EtcdErrors.error(
              switch (refused.reason()) {
                case NO_USER_NAME, NO_ROLE_NAME, PERMISSION_NOT_GIVEN, NEEDED_FOR_MANAGEMENT ->
                    Status.INVALID_ARGUMENT;
                default -> Status.FAILED_PRECONDITION;
              },
              refused.reason().text());
      case RejectedExecutionException _ -> EtcdErrors.tooManyRequests();
      default -> EtcdErrors.statusOf(cause).asRuntimeException();
    };
  }
}
