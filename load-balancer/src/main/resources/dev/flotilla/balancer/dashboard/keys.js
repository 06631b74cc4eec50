// The key editor. Writes are conditional on the revision that was read.

import { compare, fitsOneLine, fromTextarea, hexOf, keyLabel, textOf, utf8 } from './bytes.js';
import { ask } from './dialogs.js';
import { ElementsView } from './elements.js';
import { clock } from './format.js';
import { describe, Failure } from './http.js';
import { KeyPanel } from './keypanel.js';
import { get, put, putKeepingExpiry, remove, revisionIn } from './kv.js';
import { RETRY_MILLIS } from './pager.js';
import { mayRead, mayWrite } from './session.js';
import { earlierUnsaved, keepUnsaved } from './unsaved.js';
import { collectionLook, conflictSentence, valueLook, writeObstacle } from './value.js';

function why(error) {
  return error instanceof Failure ? describe(error) : String(error.message);
}

export class KeyEditor {
  #panel = new KeyPanel({
    load: () => this.load(),
    save: () => this.save(),
    remove: () => this.remove(),
    otherKey: () => {
      this.#fixed = null;
      this.#panel.key = '';
      this.#keyTyped();
      this.#panel.focusKey();
    },
    loadNew: () => this.#loadNew(),
    insist: () => this.#insist(),
    keyTyped: () => this.#keyTyped(),
    valueTyped: () => this.#draw(),
    ttlTyped: () => (this.#offeredTtl = null),
  });
  /** The key's bytes if a text input cannot hold them; null = use the input's text. */
  #fixed = null;
  /** The entry as last read or written; null = not loaded. */
  #loaded = null;
  /** Incremented to discard the responses of earlier reads. */
  #generation = 0;
  #writing = false;
  /** Whether a write of this key had an unknown outcome since it was read. */
  #outcomeUnknown = false;
  /** The time to live as it was filled in, or null once the user has typed one. Until then, saving keeps the expiry. */
  #offeredTtl = '';
  #elements = new ElementsView();
  /** Repeats the write that has met a conflict, without its condition. */
  #insist = () => {};
  /** The edit of an earlier document, until its key is shown. */
  #earlier = null;
  #hasUnsaved = false;
  #on;

  /** @param on `written()` is called after a key was saved or deleted, and `shows(key)` when the editor turns to a key or to none */
  constructor(on) {
    this.#on = on;
    this.#draw();
  }

  /** Opens a key, given as bytes, unless the user keeps the present one. The empty key resumes an unsaved edit, if there is one. */
  async open(wanted) {
    const key = wanted.length > 0 ? wanted : this.#earlier?.key;
    if (key === undefined) {
      return;
    }
    if (this.#writing || (this.#isDirty() && compare(key, this.#key()) === 0) || !(await this.#mayDiscard())) {
      this.#on.shows(this.#key());
      return;
    }
    const text = textOf(key);
    this.#fixed = text !== null && fitsOneLine(text) ? null : key;
    this.#panel.key = this.#fixed === null ? text : keyLabel(key);
    this.#panel.value = '';
    this.#panel.ttl = '';
    this.#forget();
    await this.#read();
  }

  /** Reads the key that the input names. */
  async load() {
    if (!this.#writing && (await this.#mayDiscard())) {
      await this.#read();
    }
  }

  /** Draws again, because the user's rights have become known. */
  redraw() {
    this.#earlier = this.#hasUnsaved ? null : earlierUnsaved();
    this.#draw();
  }

  /** Updates the displayed time to live. */
  tick(now) {
    this.#panel.tick(this.#loaded, now);
  }

  /** Saves if the loaded revision is still current. Without one, only creates the key. A condition needs the right to read. */
  async save() {
    const etag = this.#loadedEtag();
    await this.#write(etag !== null ? { etag } : mayRead(this.#key()) ? { absent: true } : {});
  }

  /** Deletes if the loaded revision is still current. Without one, deletes unconditionally. */
  async remove(etag = this.#loadedEtag()) {
    const key = this.#key();
    if (this.#writing || this.#lacksKey(key)) {
      return;
    }
    const what =
      etag === null
        ? 'The key is deleted whatever its value is.'
        : `It is deleted only if it still has revision ${this.#loaded.revision}.`;
    const lines = [what, 'This cannot be undone.'];
    if (!(await ask({ title: `Delete ${keyLabel(key)}?`, lines, verb: 'Delete' }))) {
      return;
    }
    await this.#runWrite(key, { failedWord: 'Not deleted', insistWord: 'Delete anyway', insist: () => this.remove(null) }, async (isShown) => {
      const group = this.#loaded?.group ?? null;
      const wasThere = await remove(key, { etag });
      if (isShown()) {
        this.#panel.value = '';
        this.#showLoaded(key, { found: false, group, readAt: Date.now() });
      }
      const word = wasThere ? 'Deleted' : 'Nothing to delete, the key is absent:';
      return `${word} ${keyLabel(key)} at ${clock(Date.now())}.`;
    });
  }

  #key() {
    return this.#fixed ?? utf8(this.#panel.key);
  }

  #loadedEtag() {
    return this.#loaded?.found && mayRead(this.#key()) ? this.#loaded.etag : null;
  }

  /** The key input has changed, so the loaded entry no longer applies. */
  #keyTyped() {
    const isOnlyShown = this.#loaded !== null && !this.#isDirty();
    if (isOnlyShown) {
      this.#panel.value = '';
    }
    this.#forget();
    this.#on.shows(new Uint8Array());
  }

  #offerTtl() {
    const { expiresAt } = this.#loaded;
    this.#offeredTtl = Number.isFinite(expiresAt) ? `${Math.max(1, Math.ceil((expiresAt - Date.now()) / 1000))}s` : '';
    this.#panel.ttl = this.#offeredTtl;
  }

  #keepsExpiry() {
    return this.#loadedEtag() !== null && this.#panel.ttl === this.#offeredTtl;
  }

  #forget() {
    if (this.#keepsExpiry()) {
      this.#panel.ttl = '';
    }
    this.#offeredTtl = '';
    this.#panel.eol = '\n';
    this.#generation++;
    this.#loaded = null;
    this.#outcomeUnknown = false;
    this.#panel.offer(null);
    this.#panel.keepDraft(null);
    this.#panel.tell('');
    this.#draw();
  }

  #isDirty() {
    const loaded = this.#loaded;
    if (loaded === null || !loaded.found) {
      return this.#panel.value !== '';
    }
    return loaded.editable && (this.#panel.value !== loaded.text || this.#panel.eol !== loaded.eol);
  }

  async #mayDiscard() {
    return (
      !this.#isDirty() ||
      ask({
        title: 'Discard your text?',
        lines: ['The editor holds a value that was not saved.'],
        verb: 'Discard',
      })
    );
  }

  #lacksKey(key) {
    if (key.length > 0) {
      return false;
    }
    this.#panel.tell('Type a key first.', 'warn');
    this.#panel.focusKey();
    return true;
  }

  async #read() {
    const key = this.#key();
    if (this.#lacksKey(key)) {
      return;
    }
    const generation = ++this.#generation;
    this.#on.shows(key);
    if (!mayRead(key) && mayWrite(key)) {
      this.#panel.tell('You may write this key, but not read it.');
      this.#resume();
      return;
    }
    this.#panel.tell('Reading…');
    try {
      const answer = await get(key);
      if (generation === this.#generation) {
        this.#showLoaded(key, answer);
        this.#resume();
      }
    } catch (error) {
      if (generation === this.#generation) {
        this.#panel.tell(`Not read. ${why(error)}`, 'bad');
      }
      if (error.retryable) {
        setTimeout(() => generation === this.#generation && !this.#isDirty() && this.#panel.isVisible && this.#read(), RETRY_MILLIS);
      }
    }
  }

  /** Brings back the edit of an earlier document: into the editor, or below it if the key has changed since. */
  #resume() {
    const edit = this.#earlier;
    if (edit === null || compare(edit.key, this.#key()) !== 0) {
      return;
    }
    this.#earlier = null;
    if (edit.etag === this.#loadedEtag()) {
      this.#panel.value = edit.text;
      this.#panel.eol = edit.eol;
    } else {
      this.#panel.keepDraft(edit.text);
    }
    this.#hasUnsaved = true;
    this.#draw();
  }

  /** Shows the result of a read. */
  #showLoaded(key, answer) {
    const value = answer.found ? answer.value : new Uint8Array();
    const look = value === null ? collectionLook() : valueLook(value, answer.size ?? 0);
    this.#panel.value = look.text;
    this.#panel.eol = look.eol;
    if (look.editable && this.#panel.value !== look.text) {
      look.editable = false;
      look.note = 'The value has characters that an editor would change, so it cannot be edited here.';
    }
    const revision = answer.found ? revisionIn(answer.etag) : null;
    this.#loaded = {
      found: answer.found,
      etag: answer.found ? answer.etag : null,
      revision,
      expiresAt: answer.found ? answer.expiresAt : null,
      group: answer.group,
      readAt: answer.readAt,
      bytes: answer.found ? answer.size : 0,
      ...look,
    };
    this.#outcomeUnknown = false;
    this.#offerTtl();
    this.#panel.offer(null);
    this.#panel.tell(answer.found ? `Read at ${clock(answer.readAt)}.` : `There is no key ${keyLabel(key)}.`);
    this.#draw();
    if (value === null) {
      this.#elements.open(key);
    }
  }

  async #write(condition) {
    const key = this.#key();
    const ttl = this.#panel.ttl;
    const store = this.#keepsExpiry() ? putKeepingExpiry : put;
    if (this.#writing || this.#lacksKey(key) || this.#mayNotWrite()) {
      return;
    }
    const text = this.#panel.value;
    const eol = this.#panel.eol;
    const bytes = utf8(fromTextarea(text, eol));
    await this.#runWrite(key, { failedWord: 'Not saved', insistWord: 'Overwrite anyway', goneWord: 'Create it again', insist: () => this.#overwrite() }, async (isShown) => {
      const answer = await store(key, bytes, condition, ttl);
      const revision = revisionIn(answer.etag);
      if (isShown()) {
        this.#loaded = {
          found: true,
          etag: answer.etag,
          revision,
          expiresAt: answer.expiresAt,
          group: answer.group,
          readAt: answer.readAt,
          bytes: bytes.length,
          text,
          eol,
          editable: true,
          note: '',
        };
        this.#outcomeUnknown = false;
        this.#offerTtl();
        this.#panel.offer(null);
        this.#panel.keepDraft(null);
      }
      const verb = answer.created ? 'Created' : 'Saved';
      return `${verb} ${keyLabel(key)} at ${clock(answer.readAt)}${revision === null ? '' : `: revision ${revision}`}.`;
    });
  }

  #mayNotWrite() {
    const obstacle = writeObstacle(this.#loaded);
    if (obstacle === null) {
      return false;
    }
    this.#panel.tell(obstacle, 'warn');
    return true;
  }

  /**
   * Runs a write and shows its result.
   *
   * @param kind {failedWord, insistWord, goneWord, insist}: after a conflict, a button with one of the two words calls `insist`
   * @param act gets a function that says whether the key is still the one shown; returns a sentence
   */
  async #runWrite(key, kind, act) {
    const id = hexOf(key);
    const isShown = () => hexOf(this.#key()) === id;
    this.#generation++;
    this.#on.shows(key);
    this.#writing = true;
    this.#panel.tell('Waiting for the response…');
    this.#draw();
    try {
      this.#panel.tell(await act(isShown));
      this.#on.written();
    } catch (error) {
      this.#failed(error, kind, key, isShown());
    } finally {
      this.#writing = false;
      this.#draw();
    }
  }

  #failed(error, { failedWord, insistWord, goneWord = null, insist }, key, isShown) {
    if (error instanceof Failure && error.status === 412 && isShown) {
      const isGone = error.revision === null || error.revision === '0';
      this.#panel.tell(conflictSentence(this.#loaded, error, this.#outcomeUnknown, Date.now()), 'bad');
      this.#panel.offer(isGone ? 'Load the current state' : 'Load the new value', isGone ? goneWord : insistWord);
      this.#insist = insist;
      return;
    }
    if (error instanceof Failure && error.status === 400 && isShown && this.#panel.ttl !== '') {
      this.#panel.focusTtl();
    }
    const isUnknown = error instanceof Failure && error.outcome === 'unknown';
    this.#outcomeUnknown = this.#outcomeUnknown || (isUnknown && isShown);
    const what = isUnknown ? 'Outcome unknown' : failedWord;
    this.#panel.tell(`${keyLabel(key)}: ${what}. ${why(error)}`, 'bad');
  }

  /** Reloads after a conflict. Unsaved text is kept as a draft below the editor. */
  async #loadNew() {
    const draft = this.#isDirty() ? this.#panel.value : null;
    await this.#read();
    if (draft !== null && draft !== this.#panel.value) {
      this.#panel.keepDraft(draft);
    }
  }

  async #overwrite() {
    const title = `Overwrite ${keyLabel(this.#key())}?`;
    const lines = ['Whatever is there now is replaced by the text in the editor.'];
    if (await ask({ title, lines, verb: 'Overwrite' })) {
      await this.#write({});
    }
  }

  #draw() {
    const dirty = this.#isDirty();
    if (dirty || this.#hasUnsaved) {
      keepUnsaved(dirty ? { key: this.#key(), etag: this.#loadedEtag(), text: this.#panel.value, eol: this.#panel.eol } : null);
      this.#earlier = null;
    }
    this.#hasUnsaved = dirty;
    this.#panel.draw({
      loaded: this.#loaded,
      fixed: this.#fixed !== null,
      writing: this.#writing,
      dirty,
      permitted: mayWrite(this.#key()),
      readable: mayRead(this.#key()),
    });
    if (this.#loaded?.bytes !== null) {
      this.#elements.close();
    }
  }
}
