package dev.flotilla.raft.env;

import java.util.random.RandomGenerator;

/** A source of named random number generators. Using one does not affect another's numbers. */
public interface RandomStreams {
  RandomGenerator stream(String name);
}
