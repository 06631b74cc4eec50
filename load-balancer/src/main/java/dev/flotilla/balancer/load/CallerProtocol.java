package dev.flotilla.balancer.load;

import java.util.Locale;

/** The protocol over which a client sent an operation. */
public enum CallerProtocol {
  /** The HTTP API, which includes the Java client and the command line through a balancer. */
  HTTP,
  ETCD,
  REDIS;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** The name in JSON and metrics. */
  public String text() {
    return text;
  }
}
