package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * Sends every operation over HTTP with a client id and a sequence number, so that it can be
 * retried.
 */
final class NumberedRequests implements AutoCloseable {
  /**
   * @param header a name and a value, or nothing
   */
  private record Call(int status, String method, String target, String body, String... header) {}

  /** All calls use one key, so a call that was applied twice would get a different response. */
  private static final List<Call> CALLS =
      List.of(
          new Call(404, "POST", "?touch=1d", ""),
          new Call(201, "PUT", "", "5", "If-None-Match", "*"),
          new Call(412, "PUT", "", "6", "If-None-Match", "*"),
          new Call(200, "POST", "?add=2", ""),
          new Call(200, "POST", "?add=-1&min=0&max=9&ttl=1d", ""),
          new Call(412, "POST", "?add=100&max=9", ""),
          new Call(204, "POST", "?touch=1d", ""),
          new Call(200, "POST", "?touch=2d&include=value", ""),
          new Call(200, "PUT", "?ttl=1d", "text", "If-Match", "*"),
          new Call(409, "POST", "?add=1", ""),
          new Call(412, "DELETE", "", "", "If-Match", "\"999999999\""),
          new Call(200, "DELETE", "?include=value", ""),
          new Call(201, "PUT", "", "last"),
          new Call(204, "DELETE", "", ""));

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final String url;
  private final String token;

  NumberedRequests(String url, String token) {
    this.url = url;
    this.token = token;
  }

  void awaitBalancer() {
    HttpRequest read = request("absent").build();
    Awaitility.await("the balancer knows the user")
        .atMost(UpgradedCluster.PATIENCE)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> http.send(read, HttpResponse.BodyHandlers.discarding()).statusCode() == 404);
  }

  /**
   * Sends all calls for this key, and checks that reusing each sequence number for the next call is
   * rejected.
   *
   * @return the responses, one per line
   */
  String send(String key) throws IOException, InterruptedException {
    awaitBalancer();
    StringBuilder answers = new StringBuilder();
    for (int number = 1; number <= CALLS.size(); number++) {
      Call call = CALLS.get(number - 1);
      HttpResponse<String> answer = send(key, number, call);
      assertThat(answer.statusCode())
          .as("call %s: %s", number, answer.body())
          .isEqualTo(call.status);
      answers.append(answer.headers().allValues("ETag")).append(answer.body()).append('\n');

      HttpResponse<String> reused = send(key, number, CALLS.get(number % CALLS.size()));
      assertThat(reused.body())
          .as("the number %s for another call", number)
          .contains("BAD_REQUEST");
    }
    return answers.toString();
  }

  private HttpResponse<String> send(String key, int number, Call call)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        request(key + call.target)
            .method(call.method, HttpRequest.BodyPublishers.ofString(call.body))
            .header("X-Client-Id", "numbered-requests-" + key)
            .header("X-Request-Seq", Integer.toString(number))
            .header("X-Timeout", "30s");
    if (call.header.length > 0) {
      request.headers(call.header);
    }
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String target) {
    return HttpRequest.newBuilder(URI.create(url + "/v1/kv/" + target))
        .timeout(UpgradedCluster.PATIENCE)
        .header("Authorization", "Bearer " + token);
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
