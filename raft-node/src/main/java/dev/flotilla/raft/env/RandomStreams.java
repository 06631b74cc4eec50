package dev.flotilla.raft.env;

import java.util.random.RandomGenerator;

/**
 * A source of named random number generators. The generators are independent: using one does not
 * affect the numbers of another.
 */
public interface RandomStreams {
  RandomGenerator stream(String name);
}
