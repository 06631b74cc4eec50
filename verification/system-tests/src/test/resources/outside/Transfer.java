import dev.flotilla.client.FlotillaClient;

/** This program uses a transaction, a counter and a lock, as the client of 0.5.0 offers them. */
public final class Transfer {
  public static void main(String[] arguments) throws Exception {
    try (FlotillaClient client = FlotillaClient.connect(arguments[0]);
        var lock = client.keyspace().lock("transfer/lock")) {
      client.put("transfer/from", "10");
      String before =
          client.transact(transaction -> {
            String balance = transaction.get("transfer/from").orElseThrow().text();
            transaction.put("transfer/from", "7");
            transaction.add("transfer/to", 3);
            return balance;
          });
      String after = client.get("transfer/from").orElseThrow().text();
      System.out.println(before + " = " + after + " + " + client.counter("transfer/to").get());
    }
  }
}
