// The view of the key editor. Its logic is in keys.js.

import { byId, setAttr, setText, show } from './dom.js';
import { NONE, seconds, size } from './format.js';
import { savingMeans } from './value.js';

export class KeyPanel {
  #form = byId('key-form');
  #input = byId('key-input');
  #value = byId('key-value');
  #ttl = byId('key-ttl');
  #crlf = byId('key-crlf');
  #result = byId('key-result');
  #conflict = byId('key-conflict');
  #draftBox = byId('key-draft');
  #draft = null;

  /**
   * @param on event handlers: load, save, remove, otherKey, loadNew, insist, keyTyped,
   *     valueTyped, ttlTyped
   */
  constructor(on) {
    this.#form.addEventListener('submit', (event) => {
      event.preventDefault();
      on.load();
    });
    this.#input.addEventListener('input', on.keyTyped);
    this.#value.addEventListener('input', on.valueTyped);
    this.#ttl.addEventListener('input', on.ttlTyped);
    this.#crlf.addEventListener('change', on.valueTyped);
    this.#value.addEventListener('keydown', (event) => {
      if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
        event.preventDefault();
        on.save();
      }
    });
    this.#ttl.addEventListener('keydown', (event) => {
      if (event.key === 'Enter') {
        event.preventDefault();
        on.save();
      }
    });
    byId('key-save').addEventListener('click', on.save);
    byId('key-delete').addEventListener('click', on.remove);
    byId('key-other').addEventListener('click', on.otherKey);
    byId('key-load-new').addEventListener('click', on.loadNew);
    byId('key-overwrite').addEventListener('click', on.insist);
    byId('key-draft-drop').addEventListener('click', () => this.keepDraft(null));
    byId('key-draft-restore').addEventListener('click', () => {
      if (this.#draft !== null && !this.#value.readOnly) {
        this.#value.value = this.#draft;
        this.keepDraft(null);
        on.valueTyped();
      }
    });
  }

  get key() {
    return this.#input.value;
  }

  set key(text) {
    this.#input.value = text;
  }

  get value() {
    return this.#value.value;
  }

  set value(text) {
    this.#value.value = text;
  }

  get ttl() {
    return this.#ttl.value.trim();
  }

  set ttl(text) {
    this.#ttl.value = text;
  }

  /** The line end to save with. The textarea itself knows only LF. */
  get eol() {
    return this.#crlf.checked ? '\r\n' : '\n';
  }

  set eol(text) {
    this.#crlf.checked = text === '\r\n';
  }

  focusKey() {
    this.#input.focus();
  }

  focusValue() {
    this.#value.focus();
  }

  focusTtl() {
    this.#ttl.focus();
  }

  get isVisible() {
    return this.#form.checkVisibility();
  }

  /** Shows the result of the last action; the level is ok, warn or bad. */
  tell(text, level = 'ok') {
    setText(this.#result, text);
    setAttr(this.#result, 'data-level', level);
  }

  /** Shows the buttons that reload and insist after a conflict, with these words; null hides them. */
  offer(loadWord, insistWord = null) {
    if (loadWord === null && this.#conflict.contains(document.activeElement)) {
      this.focusValue();
    }
    show(this.#conflict, loadWord !== null);
    if (loadWord !== null) {
      setText(byId('key-load-new'), loadWord);
      setText(byId('key-overwrite'), insistWord ?? '');
      show(byId('key-overwrite'), insistWord !== null);
    }
  }

  /** Shows an unsaved draft below the editor; null discards it. */
  keepDraft(text) {
    if (text === null && this.#draftBox.contains(document.activeElement)) {
      this.focusValue();
    }
    this.#draft = text;
    show(this.#draftBox, text !== null);
    setText(byId('key-draft-text'), text ?? '');
  }

  /**
   * Draws everything except the contents of the inputs.
   *
   * @param loaded the loaded entry, or null
   * @param fixed whether the key is one that cannot be typed
   * @param writing whether a write is in flight
   * @param dirty whether the value has unsaved changes
   * @param permitted whether the user may write the key
   * @param readable whether the user may read the key
   */
  draw({ loaded, fixed, writing, dirty, permitted, readable }) {
    const found = loaded !== null && loaded.found;
    const isCollection = found && loaded.bytes === null;
    const readOnly = !permitted || (found && !loaded.editable);
    setAttr(this.#form, 'aria-busy', writing ? 'true' : null);
    this.#input.readOnly = fixed;
    this.#value.readOnly = readOnly;
    this.#value.classList.toggle('fixed', found && !loaded.editable);
    show(byId('key-other'), fixed);
    show(byId('key-meta'), found);
    show(byId('key-string'), !isCollection && (found || permitted));
    show(byId('key-crlf-line'), !readOnly && loaded?.eol === '\r\n');
    show(byId('key-ttl-line'), !readOnly);
    show(byId('key-actions'), permitted);
    show(byId('key-save'), !isCollection);
    setText(byId('key-revision'), found ? String(loaded.revision) : 'absent');
    setText(byId('key-group'), loaded?.group ?? NONE);
    if (!isCollection) {
      setText(byId('key-type'), 'string');
      setText(byId('key-size'), found ? size(loaded.bytes) : NONE);
    }
    const refusal = found ? 'You may only read this key.' : 'You may not write this key.';
    setText(byId('key-note'), `${found ? loaded.note : ''} ${permitted || this.key === '' ? '' : refusal}`.trim());
    const losesTtl = found && Number.isFinite(loaded.expiresAt);
    setText(
      byId('key-ttl-note'),
      losesTtl ? 'Saving without one removes the expiry.' : 'Without one, the key stays until it is deleted.',
    );
    setAttr(byId('key-save'), 'aria-disabled', readOnly || writing ? 'true' : null);
    setAttr(byId('key-delete'), 'aria-disabled', writing ? 'true' : null);
    const unsaved = loaded !== null && dirty ? ' Not saved yet.' : '';
    setText(byId('key-means'), readOnly ? '' : `${savingMeans(loaded, readable)}${unsaved}`);
    this.tick(loaded, Date.now());
  }

  /** Shows the remaining time to live of the loaded entry. */
  tick(loaded, now) {
    let text = NONE;
    if (loaded !== null && loaded.found) {
      const left = loaded.expiresAt === null ? null : loaded.expiresAt - now;
      if (left === null) {
        text = 'never';
      } else if (Number.isNaN(left)) {
        text = 'unknown; load it again to see';
      } else {
        text = left > 0 ? `in ${seconds(Math.ceil(left / 1000))}` : 'by now; load it again to see';
      }
    }
    setText(byId('key-expiry'), text);
  }
}
