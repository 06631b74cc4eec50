package dev.flotilla.system.faults;

import dev.flotilla.system.cluster.ClusterNetwork;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.Namespaces;
import java.util.Optional;

/** A host capability that a fault requires. Its availability is detected by trying to use it. */
enum Need {
  NAMESPACES("network namespaces"),
  NFT("packet filters (package nftables)"),
  TC("traffic control (package iproute2)"),
  STRACE("leave to trace other processes (package strace)"),
  FAKETIME("a clock that can be shifted (package libfaketime)"),
  TMPFS("leave to mount a file system"),
  PRLIMIT("the command prlimit");

  private final String text;

  Need(String text) {
    this.text = text;
  }

  /**
   * Describes the missing capability and the probe's error, or returns empty if it is available.
   */
  Optional<String> missing(FaultedCluster cluster) {
    Optional<String> why =
        switch (this) {
          case NAMESPACES -> cluster.network().whyNotSeparate();
          case NFT -> onNetwork(cluster.network(), Namespaces::tryToFilter);
          case TC -> onNetwork(cluster.network(), Namespaces::tryToNarrow);
          case STRACE -> attempt(() -> Strace.tryIt(cluster.directory()));
          case FAKETIME -> attempt(HostTools::tryFakeTime);
          case TMPFS -> attempt(() -> HostTools.tryToMount(cluster.directory()));
          case PRLIMIT -> attempt(HostTools::tryToLimit);
        };
    return why.map(reason -> "needs " + text + ": " + reason);
  }

  /** Why the trial fails on this network; empty when it works. */
  static Optional<String> onNetwork(ClusterNetwork network, Trial trial) {
    return network.whyNotSeparate().or(() -> attempt(() -> trial.run((Namespaces) network)));
  }

  @FunctionalInterface
  interface Trial {
    void run(Namespaces network);
  }

  private static Optional<String> attempt(Runnable trial) {
    try {
      trial.run();
      return Optional.empty();
    } catch (RuntimeException | AssertionError e) {
      String why = String.valueOf(e.getMessage()).strip();
      return Optional.of(why.lines().findFirst().orElse(e.toString()));
    }
  }
}
