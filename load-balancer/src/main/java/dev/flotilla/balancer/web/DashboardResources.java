package dev.flotilla.balancer.web;

import dev.flotilla.balancer.http.HttpProblem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.springframework.core.io.Resource;
import org.springframework.http.CacheControl;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.server.PathContainer;
import org.springframework.web.reactive.config.ResourceHandlerRegistration;
import org.springframework.web.reactive.config.ResourceHandlerRegistry;
import org.springframework.web.reactive.config.WebFluxConfigurer;
import org.springframework.web.reactive.resource.TransformedResource;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;
import reactor.core.publisher.Mono;

/**
 * Serves the dashboard's files and the OpenAPI description as static resources from the class path.
 * Browsers revalidate with ETags.
 */
final class DashboardResources implements WebFluxConfigurer, WebFilter {
  private static final String UI = "/ui/";
  private static final String OPEN_API = "/openapi.yaml";
  private static final PathPattern ROOT_PATH = PathPatternParser.defaultInstance.parse("/");
  private static final PathPattern UI_PATHS = PathPatternParser.defaultInstance.parse(UI + "**");

  /** The client-side routes of the single-page application, which all serve {@code index.html}. */
  private static final Pattern PAGE_PATHS =
      Pattern.compile(
          "/ui/(load|slow|groups|nodes|keys|sizes|etcd|backups|access|events|api|api\\.html)");

  /** The valid file paths. Any other path is rejected before the class path is searched. */
  private static final Pattern VALID_FILE_PATH =
      Pattern.compile("/ui/(vendor/)?[\\w-]{1,40}(\\.\\w{1,8}){0,3}");

  /** The page may load only its own files, and no inline scripts. */
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:;"
          + " base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

  static HttpProblem noSuchFile() {
    return HttpProblem.notFound("there is no such file");
  }

  @Override
  public void addResourceHandlers(ResourceHandlerRegistry registry) {
    serve(registry.addResourceHandler(UI + "**"), "dashboard/")
        .setCacheControl(CacheControl.noCache())
        .setEtagGenerator(DashboardResources::etag);
    serve(registry.addResourceHandler(OPEN_API), "http/");
  }

  private static ResourceHandlerRegistration serve(
      ResourceHandlerRegistration files, String directory) {
    files.setMediaTypes(
        Map.of(
            "html", text("text/html"),
            "css", text("text/css"),
            "js", text("text/javascript"),
            "md", text("text/plain"),
            "yaml", MediaType.APPLICATION_YAML));
    // Kept in memory, because resources are written from an event loop.
    files
        .addResourceLocations("classpath:/dev/flotilla/balancer/" + directory)
        .resourceChain(true)
        .addTransformer((_, file, _) -> Mono.just(new TransformedResource(file, bytes(file))));
    return files.setUseLastModified(false);
  }

  private static MediaType text(String type) {
    return MediaType.parseMediaType(type + ";charset=utf-8");
  }

  private static String etag(Resource file) {
    CRC32C sum = new CRC32C();
    sum.update(bytes(file));
    return HexFormat.of().toHexDigits(sum.getValue(), 8);
  }

  private static byte[] bytes(Resource file) {
    try {
      return file.getContentAsByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Maps page paths to {@code index.html}, and adds the security headers. */
  @Override
  public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
    String path = exchange.getRequest().getPath().value();
    PathContainer parsed = exchange.getRequest().getPath().pathWithinApplication();
    boolean isPage = ROOT_PATH.matches(parsed) || PAGE_PATHS.matcher(path).matches();
    if (!isPage && !UI_PATHS.matches(parsed)) {
      return chain.filter(exchange);
    }
    if (!isPage && !VALID_FILE_PATH.matcher(path).matches()) {
      return Mono.error(noSuchFile());
    }
    HttpHeaders headers = exchange.getResponse().getHeaders();
    headers.set("Content-Security-Policy", CONTENT_SECURITY_POLICY);
    headers.set("X-Content-Type-Options", "nosniff");
    headers.set("Referrer-Policy", "no-referrer");
    if (!isPage && !path.contains(".")) {
      // Spring derives the content type from the file extension, which licence files lack.
      exchange
          .getResponse()
          .beforeCommit(() -> Mono.fromRunnable(() -> headers.setContentType(text("text/plain"))));
    }
    return chain.filter(
        isPage ? exchange.mutate().request(to -> to.path(UI + "index.html")).build() : exchange);
  }
}
