package dev.flotilla.client.queue;

import java.util.Locale;

/** The states of a job, each of which is a segment of its key. */
public enum JobState {
  READY,
  DELAYED,
  RUNNING,
  DEAD;

  String segment() {
    return name().toLowerCase(Locale.ROOT) + "/";
  }
}
