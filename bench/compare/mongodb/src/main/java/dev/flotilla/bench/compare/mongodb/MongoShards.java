package dev.flotilla.bench.compare.mongodb;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import dev.flotilla.bench.server.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.bson.Document;

/** Joins the servers that {@code MongoStarter} has started into a sharded cluster. */
final class MongoShards {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** The benchmark pauses the servers, which must not cause an election. */
  private static final int ELECTION_TIMEOUT_MILLIS = (int) Duration.ofDays(1).toMillis();

  private MongoShards() {}

  /** Shards the collection by the hash of its ids. */
  static void join(List<String> servers, String collection)
      throws IOException, InterruptedException {
    List<String> first = servers.subList(2, 5);
    List<String> second = servers.subList(5, 8);
    initiate("config", servers.subList(1, 2));
    initiate("a", first);
    initiate("b", second);
    try (MongoClient router = connect(servers.getFirst())) {
      MongoDatabase admin = router.getDatabase("admin");
      run(admin, new Document("addShard", "a/" + String.join(",", first)));
      run(admin, new Document("addShard", "b/" + String.join(",", second)));
      run(
          admin,
          new Document("shardCollection", collection).append("key", new Document("_id", "hashed")));
    }
  }

  private static void initiate(String name, List<String> members)
      throws IOException, InterruptedException {
    Document config =
        new Document("_id", name)
            .append("configsvr", name.equals("config"))
            .append("settings", new Document("electionTimeoutMillis", ELECTION_TIMEOUT_MILLIS))
            .append(
                "members",
                IntStream.range(0, members.size())
                    .mapToObj(i -> new Document("_id", i).append("host", members.get(i)))
                    .toList());
    try (MongoClient member = connect(members.getFirst())) {
      MongoDatabase admin = member.getDatabase("admin");
      run(admin, new Document("replSetInitiate", config));
      await(
          "the replica set " + name + " has a primary",
          () -> {
            Document hello = admin.runCommand(new Document("hello", 1));
            if (hello.getBoolean("secondary", false)) {
              admin.runCommand(new Document("replSetStepUp", 1));
            }
            return hello.getBoolean("isWritablePrimary", false);
          });
    }
  }

  private static MongoClient connect(String server) {
    return MongoClients.create("mongodb://" + server + "/?directConnection=true");
  }

  private static void run(MongoDatabase admin, Document command)
      throws IOException, InterruptedException {
    await(command.toJson() + " succeeds", () -> !admin.runCommand(command).isEmpty());
  }

  /** Servers that are starting refuse commands. */
  static void await(String what, BooleanSupplier condition)
      throws IOException, InterruptedException {
    AtomicReference<MongoException> last = new AtomicReference<>();
    try {
      Await.until(
          what,
          LIMIT,
          () -> {
            try {
              return condition.getAsBoolean();
            } catch (MongoException e) {
              last.set(e);
              return false;
            }
          });
    } catch (IOException e) {
      throw new IOException(e.getMessage() + "; last failure: " + last.get(), e);
    }
  }
}
