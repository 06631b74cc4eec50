package dev.flotilla.bench.jobs;

import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobQueue;
import dev.flotilla.client.Worker;
import java.util.List;

/** Keeps orders and labels in Flotilla. The worker has its own client, as in another process. */
final class FlotillaShop implements ShopBackend {
  private final FlotillaClient front;
  private final FlotillaClient back;
  private final JobQueue<String> shipping;

  FlotillaShop(Deployment cluster) {
    this.front = connect(nodesOf(cluster));
    this.back = connect(nodesOf(cluster));
    this.shipping = front.queue("shipping", Codec.text());
  }

  static List<String> nodesOf(Deployment cluster) {
    List<String> addresses = cluster.servers.addresses();
    return addresses.subList(1, addresses.size());
  }

  static FlotillaClient connect(List<String> nodes) {
    return FlotillaClient.builder(nodes.toArray(String[]::new))
        .timeout(SystemDrivers.TIMEOUT)
        .connectTimeout(SystemDrivers.TIMEOUT)
        .connect();
  }

  @Override
  public void order(String id) {
    var unused =
        front.transact(tx -> {
          tx.put("order/{" + id + "}", BODY);
          shipping.enqueue(tx, id);
          return id;
        });
  }

  @Override
  public Shipping ship(int threads, Runnable onStart, Runnable onCompleted) {
    Worker worker =
        back.queue("shipping", Codec.text())
            .work(
                threads,
                job -> {
                  onStart.run();
                  job.complete(tx -> tx.put("label/{" + job.value() + "}", BODY));
                  onCompleted.run();
                });
    return worker::close;
  }

  @Override
  public long countLabels() {
    return front.scan("label/").count();
  }

  @Override
  public void close() {
    back.close();
    front.close();
  }
}
