package dev.flotilla.client;

import java.net.InetAddress;
import java.net.UnknownHostException;

/** Names this process in the values of its locks, for an operator who looks for their holder. */
final class ThisProcess {
  static final String NAME = "host=" + host() + " pid=" + ProcessHandle.current().pid();

  private ThisProcess() {}

  private static String host() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "unknown";
    }
  }
}
