package dev.flotilla.system.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.testing.Checkout;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.SocketFactory;

/** Lists all that the ports of a cluster offer, from the sources, and calls it. */
final class Ports {
  private static final Path ROOT = Checkout.ROOT;
  private static final String BALANCER = "load-balancer/src/main/";

  /** How a gRPC call ended, with its first reply. */
  record Reply(Status.Code code, String text) {}

  private Ports() {}

  /** Returns the methods of every service in a {@code .proto} file. */
  static List<MethodDescriptor<?, ?>> grpcMethods() throws Exception {
    List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
    try (Stream<Path> files = Files.walk(ROOT.resolve("proto/src/main/protobuf"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".proto")).toList()) {
        for (String service : find(file, "(?m)^service (\\w+)")) {
          String stubs = find(file, "java_package = \"(.*)\"").getFirst() + "." + service + "Grpc";
          Object descriptor = Class.forName(stubs).getMethod("getServiceDescriptor").invoke(null);
          methods.addAll(((ServiceDescriptor) descriptor).getMethods());
        }
      }
    }
    assertThat(methods).hasSizeGreaterThan(80);
    return methods;
  }

  /** Returns routes such as {@code GET /v1/kv/{key}}. A test holds the specification complete. */
  static List<String> balancerRoutes() throws IOException {
    List<String> routes = new ArrayList<>();
    String path = "";
    for (String name :
        find(
            ROOT.resolve(BALANCER + "resources/dev/flotilla/balancer/http/openapi.yaml"),
            "(?m)^  (/\\S*|  (?:get|head|put|post|delete|patch)):$")) {
      if (name.startsWith("/")) {
        path = name;
      } else {
        routes.add(name.strip().toUpperCase(Locale.ROOT) + " " + path);
      }
    }
    assertThat(routes).hasSizeGreaterThan(50);
    return routes;
  }

  static List<String> nodeRoutes() throws IOException {
    return bothMethods(find(source("server/src/main", "NodeHttp.java"), "\"(/[a-z/-]+)\""), 9);
  }

  static List<String> etcdRoutes() throws IOException {
    List<String> paths =
        new ArrayList<>(find(source(BALANCER, "StatusEndpoints.java"), "\"(/[a-z/-]+)\""));
    find(source(BALANCER, "JsonPaths.java"), "entry\\(\\s*\"([a-z/-]+)\"")
        .forEach(path -> paths.add("/v3/" + path));
    return bothMethods(paths, 40);
  }

  private static List<String> bothMethods(List<String> paths, int atLeast) {
    assertThat(paths).hasSizeGreaterThanOrEqualTo(atLeast);
    return paths.stream().flatMap(path -> Stream.of("GET " + path, "POST " + path)).toList();
  }

  /** Returns the names of Redis's commands, from the page that is generated from their table. */
  static List<String> redisCommands() throws IOException {
    List<String> names =
        find(
            ROOT.resolve("docs/reference/redis-commands.md"),
            "(?m)^\\| `([A-Z_]+(?: [A-Z-]+\\b)?)");
    assertThat(names).hasSizeGreaterThan(200);
    return names;
  }

  private static Path source(String module, String name) throws IOException {
    try (Stream<Path> files = Files.walk(ROOT.resolve(module))) {
      return files.filter(file -> file.endsWith(name)).findFirst().orElseThrow();
    }
  }

  private static List<String> find(Path file, String pattern) throws IOException {
    Matcher matcher = Pattern.compile(pattern).matcher(Files.readString(file));
    return matcher.results().map(result -> result.group(1)).toList();
  }

  static ManagedChannel channel(Network as, HostPort address) {
    return as.channelBuilder(NodeAddress.parse(address.toString()), as.nextLoop()).build();
  }

  /**
   * Calls a method with its entry in {@code requests}, or else with an empty message. {@link Empty}
   * sends none.
   */
  static <Q, A> Reply call(
      ManagedChannel channel,
      MethodDescriptor<Q, A> method,
      Map<MethodDescriptor<?, ?>, Message> requests) {
    Message request = requests.get(method);
    CompletableFuture<Reply> end = new CompletableFuture<>();
    ClientCall<Q, A> call =
        channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(A message) {
            end.complete(new Reply(Status.Code.OK, String.valueOf(message)));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(new Reply(status.getCode(), String.valueOf(status.getDescription())));
          }
        },
        new Metadata());
    call.request(1);
    if (!(request instanceof Empty)) {
      call.sendMessage(
          method.parseRequest(
              new ByteArrayInputStream(request == null ? new byte[0] : request.toByteArray())));
    }
    if (request == null || request instanceof Empty || method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    Reply reply = end.join();
    call.cancel("done", null);
    return reply;
  }

  /** Returns the response to a route such as {@code GET /status}, with its status line. */
  static String http(SocketFactory sockets, HostPort address, String route, String... headers)
      throws IOException {
    String body = route.startsWith("GET") || route.startsWith("HEAD") ? "" : "{}";
    return exchange(
        sockets,
        address,
        "%s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: %d\r\n%s\r\n%s"
            .formatted(
                route,
                address,
                body.length(),
                headers.length == 0 ? "" : String.join("\r\n", headers) + "\r\n",
                body));
  }

  /** Sends the text, and returns all that arrives until the server closes the connection. */
  static String exchange(SocketFactory sockets, HostPort address, String text) throws IOException {
    try (Socket socket = sockets.createSocket(address.host(), address.port())) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(text.getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }
}
