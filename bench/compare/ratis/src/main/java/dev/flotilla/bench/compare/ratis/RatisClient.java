package dev.flotilla.bench.compare.ratis;

import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.client.api.AsyncApi;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.util.TimeDuration;

/** Sends operations through one or more Ratis clients. Each connection has a fixed client. */
final class RatisClient implements CallbackDriver.Client {

  private static final int MAX_RETRIES = 100;
  private static final TimeDuration RETRY_PAUSE = TimeDuration.valueOf(100, TimeUnit.MILLISECONDS);

  private final List<RaftClient> clients = new ArrayList<>();

  /**
   * @param outstanding how many operations each client may have in flight
   */
  RatisClient(RaftGroup group, int clients, int outstanding) {
    RaftProperties properties = new RaftProperties();
    // The default of 100 would throttle runs with 256 operations in flight.
    RaftClientConfigKeys.Async.setOutstandingRequestsMax(properties, Math.max(100, outstanding));
    for (int i = 0; i < clients; i++) {
      this.clients.add(
          RaftClient.newBuilder()
              .setProperties(properties)
              .setRaftGroup(group)
              // The default retries forever without a pause, using a whole core during elections.
              .setRetryPolicy(
                  RetryPolicies.retryUpToMaximumCountWithFixedSleep(MAX_RETRIES, RETRY_PAUSE))
              .build());
    }
  }

  @Override
  public void call(int connection, LoadOperation operation, Consumer<CheckedAnswer> answer) {
    AsyncApi client = clients.get(connection % clients.size()).async();
    CompletableFuture<RaftClientReply> reply =
        switch (operation) {
          case LoadOperation.Set set -> client.send(MapStateMachine.set(set.key(), set.value()));
          case LoadOperation.Get get ->
              client.sendReadOnlyUnordered(MapStateMachine.get(get.key()));
          default -> throw new IllegalArgumentException("a comparison only sets and gets");
        };
    reply.whenComplete((given, cause) -> answer.accept(check(operation, given, cause)));
  }

  @Override
  public void close() throws IOException {
    for (RaftClient client : clients) {
      client.close();
    }
  }

  private static CheckedAnswer check(
      LoadOperation operation, RaftClientReply reply, Throwable cause) {
    if (cause != null) {
      return CheckedAnswer.failed(
          cause.getClass().getSimpleName(), Effect.UNKNOWN, cause.toString());
    }
    if (!reply.isSuccess()) {
      return CheckedAnswer.failed("REFUSED", Effect.UNKNOWN, String.valueOf(reply.getException()));
    }
    return operation instanceof LoadOperation.Get get
        ? CheckedAnswer.ofValue(get, reply.getMessage().getContent().toByteArray(), 0, 0)
        : CheckedAnswer.OK;
  }
}
