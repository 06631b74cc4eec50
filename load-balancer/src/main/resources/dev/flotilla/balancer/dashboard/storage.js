// What the browser keeps for this scheme, host and port. All tabs share it, unless the area is TAB.

export const TAB = 'sessionStorage';

/** Null when the item is missing or storage is blocked. */
export function stored(name, area = 'localStorage') {
  try {
    return window[area].getItem(name);
  } catch {
    return null;
  }
}

export function store(name, value, area = 'localStorage') {
  try {
    if (value === null) {
      window[area].removeItem(name);
    } else {
      window[area].setItem(name, value);
    }
  } catch {
    // Storage is blocked: the setting lasts only for this page load.
  }
}
