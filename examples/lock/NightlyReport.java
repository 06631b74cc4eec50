import dev.flotilla.client.FlotillaClient;

void main(String[] addresses) {
  try (var client = FlotillaClient.connect(addresses);
      var lock = client.keyspace().lock("jobs/nightly")) { // waits until it is free, then renews it
    write(lock.token(), "the report");
  }
}

long highestToken = 0;

/** What the lock protects. It refuses a process that lost the lock and does not know it yet. */
void write(long token, String text) {
  if (token < highestToken) {
    throw new IllegalStateException("another process has the lock");
  }
  highestToken = token;
  IO.println("written: " + text);
}
