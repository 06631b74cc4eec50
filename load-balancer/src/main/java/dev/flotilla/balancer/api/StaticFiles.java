package dev.flotilla.balancer.api;

import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The dashboard's files and the OpenAPI description, from the class path. Only listed files are
 * served, so no path can reach others. Browsers revalidate with ETags.
 */
final class StaticFiles {
  private static final String DASHBOARD = "/dev/flotilla/balancer/dashboard/";
  private static final String UI = "/ui/";

  /** The page may load only its own files, and no inline scripts. */
  private static final String POLICY =
      "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:;"
          + " base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

  private record Page(String contentType, byte[] bytes, String etag) {}

  private final Map<String, Page> pages = new HashMap<>();
  private final byte[] openApi = read("/dev/flotilla/balancer/http/openapi.yaml");

  StaticFiles() {
    new String(read(DASHBOARD + "files.txt"), StandardCharsets.UTF_8)
        .lines()
        .forEach(name -> pages.put(name, page(name)));
  }

  List<Route> routes() {
    return Stream.of(
            Route.page("/", request -> serve("index.html", request)),
            Route.page(UI + "{asset}", this::part),
            Route.page(UI + "vendor/{asset}", this::part),
            Route.page(
                "/openapi.yaml",
                _ -> new WebResponse(200).body("application/yaml", ByteBuffer.wrap(openApi))))
        .map(page -> page.withLevel(Level.ANYONE))
        .toList();
  }

  private static Page page(String name) {
    byte[] bytes = read(DASHBOARD + name);
    CRC32C sum = new CRC32C();
    sum.update(bytes);
    String etag = "\"" + HexFormat.of().toHexDigits(sum.getValue(), 8) + "\"";
    return new Page(contentType(name), bytes, etag);
  }

  private static byte[] read(String resource) {
    try (InputStream in = StaticFiles.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new IllegalStateException("the resource " + resource + " is missing");
      }
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String contentType(String name) {
    String type =
        switch (name.substring(name.lastIndexOf('.') + 1)) {
          case "html" -> "text/html";
          case "css" -> "text/css";
          case "js", "mjs" -> "text/javascript";
          case "svg" -> "image/svg+xml";
          default -> "text/plain";
        };
    return type + ";charset=utf-8";
  }

  private WebResponse part(WebRequest request) {
    return serve(request.path().substring(UI.length()), request);
  }

  private WebResponse serve(String name, WebRequest request) {
    Page page = pages.get(name);
    if (page == null) {
      throw HttpProblem.notFound("there is no such file");
    }
    boolean known = page.etag().equals(request.header("If-None-Match"));
    WebResponse response =
        new WebResponse(known ? 304 : 200)
            .header("Content-Security-Policy", POLICY)
            .header("X-Content-Type-Options", "nosniff")
            .header("Referrer-Policy", "no-referrer")
            .header("Cache-Control", "no-cache")
            .header("ETag", page.etag());
    return known ? response : response.body(page.contentType(), ByteBuffer.wrap(page.bytes()));
  }
}
