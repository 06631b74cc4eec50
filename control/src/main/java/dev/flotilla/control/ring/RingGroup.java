package dev.flotilla.control.ring;

/**
 * A group on the ring.
 *
 * @param id 1 or more
 * @param name the hashed name; a group keeps its positions as long as it keeps its name
 * @param weight multiplies the 256 virtual nodes, 1..100
 * @param points the number of its virtual nodes, if the planner has changed it; otherwise 0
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
