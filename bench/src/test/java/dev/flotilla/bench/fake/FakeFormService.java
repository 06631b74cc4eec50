package dev.flotilla.bench.fake;

import dev.flotilla.bench.fake.FakeHttpServer.Reaction;
import dev.flotilla.bench.fake.FakeHttpServer.Request;
import dev.flotilla.common.slot.Slots;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A fake {@code POST /request} endpoint, backed by a map. Tests install an interceptor to inject
 * failures or wrong responses.
 */
public final class FakeFormService implements AutoCloseable {

  private static final String DONE = "{\"response\":\"\",\"error_code\":\"SUCCESS\"}";

  /** Decides the reaction to a request. The default calls {@link FakeFormService#serve}. */
  @FunctionalInterface
  public interface Interceptor {
    Reaction around(Request request, FakeFormService service);
  }

  private final Map<String, String> data = new HashMap<>();
  private final AtomicReference<Interceptor> interceptor =
      new AtomicReference<>((request, service) -> service.serve(request));
  private final FakeHttpServer server;
  private final int groups;

  public FakeFormService(int groups) throws IOException {
    this.groups = groups;
    this.server = new FakeHttpServer(request -> interceptor.get().around(request, this));
  }

  public InetSocketAddress address() {
    return server.address();
  }

  public FakeHttpServer http() {
    return server;
  }

  public void intercept(Interceptor next) {
    interceptor.set(next);
  }

  public synchronized int size() {
    return data.size();
  }

  /** Executes the request and returns the correct response. */
  public synchronized Reaction serve(Request request) {
    String[] parts = request.field("request").split("\\|", 3);
    String key = parts[1];
    if (!key.equals(request.field("key"))) {
      return refuse(400, "BAD_REQUEST", "not_applied");
    }
    return switch (parts[0]) {
      case "SET" -> {
        data.put(key, parts[2]);
        yield done(key, DONE);
      }
      case "GET" -> {
        String value = data.get(key);
        String response = value == null ? "0|" : "1|" + value;
        yield done(key, "{\"response\":\"" + response + "\",\"error_code\":\"SUCCESS\"}");
      }
      default -> refuse(400, "BAD_REQUEST", "not_applied");
    };
  }

  public static Reaction refuse(int status, String code, String outcome) {
    return FakeHttpServer.answer(
        status,
        "",
        "{\"response\":\"\",\"error_code\":\""
            + code
            + "\",\"outcome\":\""
            + outcome
            + "\",\"message\":\"as told\"}");
  }

  private Reaction done(String key, String body) {
    int group = 1 + Slots.of(key.getBytes(StandardCharsets.UTF_8)) % groups;
    return FakeHttpServer.answer(200, "X-Flotilla-Group: g" + group + "\r\n", body);
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
