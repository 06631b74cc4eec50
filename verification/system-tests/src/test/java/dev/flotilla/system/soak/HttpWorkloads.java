package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.SuiteSecurity.Party;
import dev.flotilla.system.e2e.FormClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;

/** {@link AcknowledgedWrites} over the form API and over REST. */
final class HttpWorkloads {
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private HttpWorkloads() {}

  static SoakWorkload<FormClient> form(String prefix, int keys) {
    return new AcknowledgedWrites<>(
        prefix,
        keys,
        (client, key, value) -> response(client.set(key, value)),
        (client, key) ->
            Optional.of(response(client.get(key)))
                .filter(found -> !found.equals("0|"))
                .map(found -> found.substring("1|".length())));
  }

  private static String response(FormClient.Answer answer) throws IOException {
    if (!answer.isSuccess()) {
      throw new IOException(answer.toString());
    }
    return Json.MAPPER.readTree(answer.body()).path("response").asString();
  }

  static HttpClient connect() {
    return SuiteSecurity.http(Party.USER).version(HttpClient.Version.HTTP_1_1).build();
  }

  static SoakWorkload<HttpClient> rest(String balancer, String prefix, int keys) {
    return new AcknowledgedWrites<>(
        prefix,
        keys,
        (client, key, value) -> {
          HttpRequest.Builder put =
              request(balancer, key).PUT(HttpRequest.BodyPublishers.ofString(value));
          assertThat(send(client, put)).as("the response to a PUT of %s", key).isPresent();
        },
        (client, key) -> send(client, request(balancer, key)));
  }

  private static HttpRequest.Builder request(String balancer, String key) {
    return SuiteSecurity.request(URI.create(SuiteSecurity.url(balancer) + "/v1/kv/" + key))
        .timeout(TIMEOUT);
  }

  /** Returns the body, or empty for the status 404. */
  private static Optional<String> send(HttpClient client, HttpRequest.Builder request)
      throws IOException {
    try {
      HttpResponse<String> response =
          client.send(request.build(), HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() == 404) {
        return Optional.empty();
      } else if (response.statusCode() / 100 != 2) {
        throw new IOException(response.statusCode() + " " + response.body());
      }
      return Optional.of(response.body());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }
}
