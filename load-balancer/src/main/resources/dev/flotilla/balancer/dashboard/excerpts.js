// Long values in tables: their beginning, and a dialog with the rest.

import { excerptLabel, fromBase64 } from './bytes.js';
import { toast } from './dialogs.js';
import { byId, h, setText } from './dom.js';
import { size } from './format.js';
import { describe } from './http.js';
import { valueLook } from './value.js';

async function open(readWhole) {
  try {
    const excerpt = await readWhole();
    if (excerpt === undefined) {
      toast('The value has changed. Load the list again.', 'warn');
      return;
    }
    const look = valueLook(fromBase64(excerpt.base64), excerpt.size);
    setText(byId('value-title'), `A value of ${size(excerpt.size)}`);
    setText(byId('value-text'), look.text);
    setText(byId('value-note'), look.note);
    byId('value-dialog').showModal();
  } catch (failure) {
    toast(describe(failure), 'bad');
  }
}

/**
 * The content of a cell.
 *
 * @param excerpt {base64, size}
 * @param readWhole reads the longer excerpt from the same place, or undefined if that is gone
 */
export function excerptCell(excerpt, readWhole) {
  const bytes = fromBase64(excerpt.base64);
  const label = excerptLabel(bytes, excerpt.size);
  if (bytes.length === excerpt.size) {
    return h('bdi', { text: label });
  }
  const same = async () => {
    const whole = await readWhole();
    const start = whole?.size === excerpt.size ? fromBase64(whole.base64) : null;
    return start !== null && bytes.every((byte, i) => byte === start[i]) ? whole : undefined;
  };
  return h('button', { type: 'button', class: 'excerpt', title: 'Open the value', 'aria-haspopup': 'dialog', text: label, on: { click: () => open(same) } });
}
