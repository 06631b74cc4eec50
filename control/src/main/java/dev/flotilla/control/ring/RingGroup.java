package dev.flotilla.control.ring;

/**
 * A Raft group's entry on the consistent-hash ring that assigns slots.
 *
 * @param id the group's id, at least 1
 * @param name the name from which the group's positions are hashed, so they are stable as long as
 *     the name is
 * @param weight the multiplier for the default of 256 virtual nodes, from 1 to 100
 * @param points the number of virtual nodes if automatic rebalancing has overridden it, otherwise 0
 */
public record RingGroup(int id, String name, int weight, int points) {
  public static final int MAX_WEIGHT = 100;

  public RingGroup(int id, String name, int weight) {
    this(id, name, weight, 0);
  }

  public RingGroup {
    if (id < 1) {
      throw new IllegalArgumentException("group id must be 1 or more: " + id);
    }
    if (name.isEmpty()) {
      throw new IllegalArgumentException("group " + id + " has an empty name");
    }
    if (weight < 1 || weight > MAX_WEIGHT) {
      throw new IllegalArgumentException(
          "weight of group " + name + " must be 1.." + MAX_WEIGHT + ": " + weight);
    }
  }
}
