package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.access.AccessChangeException;
import dev.flotilla.balancer.access.AccessChangeException.Reason;
import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.gate.Pass;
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
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Users and roles for etcd's clients. They are the cluster's: a change here holds at all ports, and
 * changes made elsewhere are seen here.
 */
final class EtcdAuth extends AuthGrpc.AuthImplBase {
  private final EtcdStore store;
  private final AccessControl access;

  EtcdAuth(EtcdStore store, AccessControl access) {
    this.store = store;
    this.access = access;
  }

  /** Clients with a password go on without when authentication is off. */
  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> client) {
    if (access.rules().isOpen()) {
      UnaryResponse.fail(
          EtcdErrors.error(Status.FAILED_PRECONDITION, "authentication is not enabled"), client);
      return;
    }
    Pass pass = EtcdCall.current().pass();
    send(
        access
            .logIn(request.getName(), request.getPassword())
            .thenApply(token ->
                token.orElseThrow(() -> {
                  if (pass != null) {
                    // Whoever has not logged in may send megabytes.
                    pass.recordRefusedLogIn(
                        "wrong password for " + JsonBody.shortened(request.getName()));
                  }
                  return EtcdErrors.error(
                      Status.INVALID_ARGUMENT,
                      "authentication failed, invalid user ID or password");
                })),
        (token, header) ->
            AuthenticateResponse.newBuilder().setHeader(header).setToken(token).build(),
        client);
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> client) {
    change(
        "enable",
        AccessChanges.enable(),
        header -> AuthEnableResponse.newBuilder().setHeader(header).build(),
        client);
  }

  @Override
  public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> client) {
    if (access.rules().isOpen()) {
      read(header -> AuthDisableResponse.newBuilder().setHeader(header).build(), client);
      return;
    }
    change(
        "disable",
        AccessChanges.disable(),
        header -> AuthDisableResponse.newBuilder().setHeader(header).build(),
        client);
  }

  // ---- users ----

  @Override
  public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> client) {
    AuthUserListResponse.Builder users = AuthUserListResponse.newBuilder();
    table().getUsersList().stream().map(User::getName).sorted().forEach(users::addUsers);
    read(header -> users.setHeader(header).build(), client);
  }

  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> client) {
    answer(
        () -> AccessChanges.user(table(), request.getName(), Reason.NO_SUCH_USER),
        (user, header) ->
            AuthUserGetResponse.newBuilder()
                .setHeader(header)
                .addAllRoles(user.getRolesList())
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
        header -> AuthUserAddResponse.newBuilder().setHeader(header).build(),
        client);
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> client) {
    change(
        "remove-user " + request.getName(),
        AccessChanges.removeUser(request.getName()),
        header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build(),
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
        header -> AuthUserChangePasswordResponse.newBuilder().setHeader(header).build(),
        client);
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> client) {
    change(
        "grant-role " + request.getUser() + " " + request.getRole(),
        AccessChanges.grantRole(request.getUser(), request.getRole()),
        header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build(),
        client);
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> client) {
    change(
        "revoke-role " + request.getName() + " " + request.getRole(),
        AccessChanges.revokeRole(request.getName(), request.getRole()),
        header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build(),
        client);
  }

  // ---- roles ----

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> client) {
    AuthRoleListResponse.Builder roles = AuthRoleListResponse.newBuilder();
    table().getRolesList().stream().map(Role::getName).sorted().forEach(roles::addRoles);
    read(header -> roles.setHeader(header).build(), client);
  }

  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> client) {
    answer(
        () -> AccessChanges.role(table(), request.getRole()),
        (role, header) -> {
          AuthRoleGetResponse.Builder response = AuthRoleGetResponse.newBuilder().setHeader(header);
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
        header -> AuthRoleAddResponse.newBuilder().setHeader(header).build(),
        client);
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> client) {
    change(
        "remove-role " + request.getRole(),
        AccessChanges.removeRole(request.getRole()),
        header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build(),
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
        header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build(),
        client);
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> client) {
    change(
        "revoke " + request.getRole(),
        AccessChanges.revoke(request.getRole(), request.getKey(), request.getRangeEnd()),
        header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build(),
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

  private AccessTable table() {
    return access.rules().table();
  }

  private <A> void read(Function<ResponseHeader, A> response, StreamObserver<A> client) {
    answer(() -> true, (_, header) -> response.apply(header), client);
  }

  private <T, A> void answer(
      Supplier<T> value, BiFunction<T, ResponseHeader, A> response, StreamObserver<A> client) {
    try {
      send(CompletableFuture.completedFuture(value.get()), response, client);
    } catch (AccessChangeException e) {
      UnaryResponse.fail(error(e), client);
    }
  }

  private <A> void change(
      String text,
      UnaryOperator<AccessTable> change,
      Function<ResponseHeader, A> response,
      StreamObserver<A> client) {
    change(text, CompletableFuture.completedFuture(change), response, client);
  }

  private <A> void change(
      String text,
      CompletableFuture<UnaryOperator<AccessTable>> change,
      Function<ResponseHeader, A> response,
      StreamObserver<A> client) {
    Pass pass = EtcdCall.current().pass();
    if (pass != null && pass.mustNotAdminister()) {
      UnaryResponse.fail(
          EtcdErrors.error(Status.UNAVAILABLE, "the audit log cannot be written"), client);
      return;
    }
    send(
        change
            .thenCompose(access::change)
            .whenComplete((_, error) -> {
              if (pass != null) {
                pass.recordAdmin(
                    "access " + text,
                    error == null ? "done" : String.valueOf(error(error).getMessage()));
              }
            }),
        (_, header) -> response.apply(header),
        client);
  }

  private <T, A> void send(
      CompletableFuture<T> value,
      BiFunction<T, ResponseHeader, A> response,
      StreamObserver<A> client) {
    EtcdCall call = EtcdCall.current();
    UnaryResponse.send(
        value
            .exceptionallyCompose(error -> CompletableFuture.failedFuture(error(error)))
            .thenCompose(result ->
                store
                    .state(call.options())
                    .thenApply(state -> response.apply(result, store.header(state)))),
        client);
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
