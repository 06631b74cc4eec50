package dev.flotilla.balancer.load;

import java.util.Locale;

/** The port at which an operation has arrived. */
public enum CallerProtocol {
  /** Also the Java client and the commands, when they go through a balancer. */
  HTTP,
  ETCD,
  REDIS;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** The name in JSON and metrics. */
  public String text() {
    return text;
  }
}
