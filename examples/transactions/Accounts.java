import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import java.util.Optional;

void main(String[] addresses) {
  try (var client = FlotillaClient.connect(addresses)) {
    client.execute(Request.txn(Request.put("account/ann", "100"), Request.put("account/bob", "0")));
    IO.println(transfer(client, "ann", "bob", 70) ? "paid" : "too little money");
    IO.println(transfer(client, "ann", "bob", 70) ? "paid" : "too little money");

    var both = client.transact(tx -> tx.getAll("account/ann", "account/bob"));
    IO.println("ann " + both.get(0).orElseThrow().text() + ", bob " + both.get(1).orElseThrow().text());

    IO.println(setEmail(client, "ann", "ann@example.com") ? "changed" : "the address is taken");
    IO.println(setEmail(client, "bob", "ann@example.com") ? "changed" : "the address is taken");
  }
}

/** One request and no read. If the bound refuses the first half, the second has no effect either. */
boolean transfer(FlotillaClient client, String from, String to, long amount) {
  var debit = Request.add("account/" + from, -amount).between(0, Long.MAX_VALUE);
  return client.execute(Request.txn(debit, Request.add("account/" + to, amount))).isPresent();
}

/** The keys below owner/ are a unique index. The function runs again if a key that it read changes. */
boolean setEmail(FlotillaClient client, String user, String address) {
  return client.transact(tx -> {
    Optional<String> owner = tx.get("owner/" + address).map(StoredValue::text);
    if (owner.isPresent()) {
      return owner.get().equals(user);
    }
    tx.get("email/" + user).ifPresent(old -> tx.delete("owner/" + old.text()));
    tx.put("email/" + user, address);
    tx.put("owner/" + address, user);
    return true;
  });
}
