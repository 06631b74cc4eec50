package dev.flotilla.bench.report;

/**
 * The alternatives that a benchmark experiment compares: systems, or ways of using Flotilla. The
 * constants' names appear in stored results and must not change.
 */
public enum Subject {
  FLOTILLA("Flotilla"),
  ETCD("etcd"),
  RHEAKV("RheaKV"),
  VALKEY("Valkey"),
  KVROCKS("Kvrocks"),
  MONGODB("MongoDB"),
  DB_SCHEDULER("db-scheduler"),
  /** A fixed earlier commit of Flotilla, with which the current build is compared. */
  BASELINE("commit `1f050935`"),
  SMALL_DATA("300,000 keys"),
  LARGE_DATA("3 million keys"),
  ONE_GROUP("one group"),
  TWO_GROUPS("two groups"),
  /** Operations on one key, with which transactions are compared. */
  SINGLE_KEY("a single key"),
  ONE_CLIENT("one client"),
  MANY_CLIENTS("64 clients"),
  MANY_GROUPS("128 groups"),
  /** One HTTP request per key, with which bulk loading is compared. */
  SINGLE_WRITES("single form posts"),
  HTTP_BATCHES("`/v1/kv:batch`"),
  /** Batches sent through the Java client. */
  EXECUTE_ALL("`executeAll`"),
  IMPORT("`flotilla import`");

  private final String title;

  Subject(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }
}
