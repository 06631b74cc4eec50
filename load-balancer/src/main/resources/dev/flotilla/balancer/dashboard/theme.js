// The theme: the system's unless one was chosen; the choice is kept in localStorage.

import { store, stored } from './storage.js';

const STORED = 'flotilla.theme';

const WORDS = { system: 'Automatic theme', dark: 'Dark theme', light: 'Light theme' };

/** The mode after this one. The first press on "system" always changes what is seen. */
export function nextMode(mode, systemIsDark) {
  const order = systemIsDark ? ['system', 'light', 'dark'] : ['system', 'dark', 'light'];
  return order[(order.indexOf(mode) + 1) % order.length];
}

/** dark or light. */
export function effective(mode, systemIsDark) {
  return mode === 'dark' || mode === 'light' ? mode : systemIsDark ? 'dark' : 'light';
}

/**
 * Wires the button.
 *
 * @param button shows the mode in its .theme-word
 * @param onChange called after the colours have changed
 * @returns a function that goes to the next mode
 */
export function startTheme(button, onChange) {
  const dark = matchMedia('(prefers-color-scheme: dark)');
  const kept = stored(STORED);
  let mode = kept === 'dark' || kept === 'light' ? kept : 'system';

  function apply() {
    document.documentElement.dataset.theme = effective(mode, dark.matches);
    button.querySelector('.theme-word').textContent = WORDS[mode];
    button.setAttribute('aria-label', `${WORDS[mode]}. Change the theme`);
    onChange();
  }

  function next() {
    mode = nextMode(mode, dark.matches);
    store(STORED, mode === 'system' ? null : mode);
    apply();
  }

  dark.addEventListener('change', apply);
  button.addEventListener('click', next);
  apply();
  return next;
}
