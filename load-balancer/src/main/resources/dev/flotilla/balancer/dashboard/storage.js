// What the browser keeps for this scheme, host and port. All tabs share it.

/** Reads from localStorage; null when the item is missing or storage is blocked. */
export function stored(name) {
  try {
    return localStorage.getItem(name);
  } catch {
    return null;
  }
}

export function store(name, value) {
  try {
    if (value === null) {
      localStorage.removeItem(name);
    } else {
      localStorage.setItem(name, value);
    }
  } catch {
    // Storage is blocked: the setting lasts only for this page load.
  }
}
