package dev.flotilla.kv.quota;

/** What quotas need to know of their group's slots. */
public interface QuotaGroup {
  /** A frozen slot is owned until it is released. */
  boolean owns(int slot);

  boolean serves(int slot);

  long revision(int slot);

  /** Changes with every move. */
  long epoch();
}
