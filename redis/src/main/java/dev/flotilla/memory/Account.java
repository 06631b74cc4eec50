package dev.flotilla.memory;

import java.util.Locale;

/** A use of a balancer's memory, with its own limit and gauge. */
public enum Account {
  /** Requests and replies in flight that are not small. */
  REQUESTS(Kind.TRANSIENT),
  /** What ordinary Redis commands read and compute. */
  COMMANDS(Kind.TRANSIENT),
  /** Large Redis commands and replies, and the request that has the {@link Reserve}. */
  LARGE(Kind.TRANSIENT),
  /** Responses to etcd's ranges that have grown in the {@link Reserve}. */
  RANGES(Kind.TRANSIENT),
  /** Redis replies that found no room in their caller's share of requests. */
  OVERDRAFT(Kind.URGENT),
  /** Events on their way to watchers and subscribers, each counted once. */
  EVENTS(Kind.URGENT),
  /** Connections, with their small requests and replies. */
  CONNECTIONS(Kind.URGENT),
  /** Small requests of HTTP and etcd in flight, and status queries. */
  OPERATIONS(Kind.URGENT),
  /** Watches and other long-lived calls. */
  WATCHES(Kind.LASTING),
  SUBSCRIPTIONS(Kind.LASTING),
  RECORD_CACHE(Kind.CACHE),
  /** The pages of Redis's collections. */
  PAGE_CACHE(Kind.CACHE),
  /** Compiled scripts and function libraries. */
  SCRIPT_CACHE(Kind.CACHE),
  /** The keys of CLIENT TRACKING. */
  TRACKING_CACHE(Kind.CACHE),
  /** Recent events, from which watchers catch up. */
  EVENT_CACHE(Kind.CACHE),
  /** Output that a full socket has not accepted yet. */
  SOCKETS(Kind.DIRECT),
  /** gRPC's unread replies and partly received messages, which the network limits. */
  GRPC(Kind.DIRECT);

  /** How an account's memory counts against the pool. */
  public enum Kind {
    /** Memory of work that can wait. It leaves a margin of the pool to the next two kinds. */
    TRANSIENT,
    /** Memory that cannot wait. */
    URGENT,
    /** Memory that a client keeps as long as it likes. It leaves room for requests. */
    LASTING,
    /** Memory that is given back when another account needs it. */
    CACHE,
    /** Memory outside the heap, which only its own limit bounds. */
    DIRECT
  }

  public final Kind kind;

  Account(Kind kind) {
    this.kind = kind;
  }

  /** Returns the name in metrics and messages. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
