// Confirmation dialogs, toasts and screen reader announcements.

import { byId, h, icon, setText } from './dom.js';

const MAX_TOASTS = 4;
const TOAST_MILLIS = 8_000;

/** Resolves the latest question with the answer that the dialog has now. */
let settleQuestion = () => {};

/**
 * Shows a confirmation dialog.
 *
 * @param lines sentences below the title
 * @param verb label of the confirm button
 * @returns a promise of whether the user confirmed
 */
export function ask({ title, lines, verb, danger = true }) {
  const dialog = byId('confirm-dialog');
  if (dialog.open) {
    return Promise.resolve(false);
  }
  // The close event of the last question may arrive only after this one has opened.
  settleQuestion();
  setText(byId('confirm-title'), title);
  byId('confirm-text').replaceChildren(...lines.map((text) => h('p', { text })));
  const ok = byId('confirm-ok');
  setText(ok, verb);
  ok.classList.toggle('danger', danger);
  dialog.returnValue = '';
  dialog.showModal();
  byId('confirm-cancel').focus();
  return new Promise((resolve) => {
    settleQuestion = () => resolve(dialog.returnValue === 'ok');
    dialog.onclose = () => {
      if (!dialog.open) {
        settleQuestion();
      }
    };
  });
}

/** Shows a toast. Successes disappear automatically; warnings and errors stay until closed. */
export function toast(text, level = 'ok') {
  const box = byId('toasts');
  const close = h('button', {
    type: 'button',
    class: 'small',
    'aria-label': 'Close this message',
    text: 'Close',
    on: { click: () => root.remove() },
  });
  const root = h(
    'div',
    { class: 'toast', 'data-testid': 'toast', 'data-level': level },
    icon(level),
    h('span', { text }),
    close,
  );
  box.append(root);
  while (box.children.length > MAX_TOASTS) {
    box.firstElementChild.remove();
  }
  if (level === 'ok') {
    setTimeout(() => {
      if (!root.contains(document.activeElement)) {
        root.remove();
      }
    }, TOAST_MILLIS);
  }
}

/** Announces a text to screen readers, unless it is unchanged. */
export function announce(text) {
  setText(byId('announcer'), text);
}
