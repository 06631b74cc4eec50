package dev.flotilla.simulation;

import dev.flotilla.simulation.faults.Fault;

/** Builds a {@link Fault}. By default it hits the leader of group 1, with no amount or duration. */
public final class FaultBuilder {
  private final Fault.Kind kind;
  private int node;
  private int group = 1;
  private int amount;
  private int forMillis;

  private FaultBuilder(Fault.Kind kind) {
    this.kind = kind;
  }

  public static FaultBuilder fault(Fault.Kind kind) {
    return new FaultBuilder(kind);
  }

  public FaultBuilder node(int node) {
    this.node = node;
    return this;
  }

  public FaultBuilder group(int group) {
    this.group = group;
    return this;
  }

  public FaultBuilder amount(int amount) {
    this.amount = amount;
    return this;
  }

  public FaultBuilder lasting(int forMillis) {
    this.forMillis = forMillis;
    return this;
  }

  public Fault at(int atMillis) {
    return new Fault(kind, atMillis, forMillis, node, group, amount);
  }
}
