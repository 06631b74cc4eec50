package dev.flotilla.bench.compare.mongodb;

import com.mongodb.ReadConcern;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.BulkWriteOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.Updates;
import dev.flotilla.bench.transactions.AccountStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;

/** Accounts as documents in two shards. */
public final class MongoAccounts implements AccountStore {
  private static final String ID = "_id";
  private static final String BALANCE = "balance";
  private static final WriteConcern DURABLE = WriteConcern.MAJORITY.withJournal(true);
  private static final TransactionOptions TRANSACTION =
      TransactionOptions.builder().readConcern(ReadConcern.SNAPSHOT).writeConcern(DURABLE).build();

  /** Lets the router write to both shards at once. */
  private static final BulkWriteOptions UNORDERED = new BulkWriteOptions().ordered(false);

  private final MongoClient client;
  private final MongoCollection<Document> accounts;

  /**
   * @param servers as {@code MongoStarter} lists them
   */
  public MongoAccounts(List<String> servers) throws IOException, InterruptedException {
    MongoShards.join(servers, "bench.accounts");
    client = MongoClients.create("mongodb://" + servers.getFirst());
    accounts = client.getDatabase("bench").getCollection("accounts").withWriteConcern(DURABLE);
  }

  @Override
  public void create(List<String> names, long balance) {
    accounts.insertMany(
        names.stream().map(name -> new Document(ID, name).append(BALANCE, balance)).toList());
  }

  /** A write conflict aborts the transaction, and the driver repeats it for up to two minutes. */
  @Override
  public void transfer(String from, String to) {
    try (ClientSession session = client.startSession()) {
      session.withTransaction(
          () -> {
            List<UpdateOneModel<Document>> updates = new ArrayList<>();
            for (Document account : accounts.find(session, Filters.in(ID, from, to))) {
              String name = account.getString(ID);
              long balance = account.getLong(BALANCE) + (name.equals(from) ? -1 : 1);
              updates.add(new UpdateOneModel<>(Filters.eq(name), Updates.set(BALANCE, balance)));
            }
            return accounts.bulkWrite(session, updates, UNORDERED);
          },
          TRANSACTION);
    }
  }

  /** A plain read could miss a commit that one shard has not applied yet. */
  @Override
  public List<Long> balances(List<String> names) {
    return accounts
        .withReadConcern(ReadConcern.SNAPSHOT)
        .find(Filters.in(ID, names))
        .map(account -> account.getLong(BALANCE))
        .into(new ArrayList<>());
  }

  @Override
  public void awaitServers() throws IOException, InterruptedException {
    List<Document> countByShard =
        List.of(
            Document.parse("{$collStats: {count: {}}}"),
            Document.parse("{$match: {count: {$gt: 0}}}"));
    MongoShards.await(
        "both shards serve accounts",
        () -> accounts.aggregate(countByShard).into(new ArrayList<>()).size() == 2);
  }

  @Override
  public void close() {
    client.close();
  }
}
