// The key editor. Writes are conditional on the revision that was read.

import { fitsOneLine, fromTextarea, hexOf, keyLabel, textOf, utf8 } from './bytes.js';
import { ask } from './dialogs.js';
import { ElementsView } from './elements.js';
import { clock } from './format.js';
import { describe, Failure } from './http.js';
import { KeyPanel } from './keypanel.js';
import { get, put, putKeepingExpiry, remove, revisionIn } from './kv.js';
import { mayWrite } from './session.js';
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
    overwrite: () => this.#overwrite(),
    keyTyped: () => this.#keyTyped(),
    valueTyped: () => this.#draw(),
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
  /** The time to live as it was filled in; as long as it stays so, saving keeps the expiry. */
  #offeredTtl = '';
  #elements = new ElementsView();
  #onWritten;

  /** @param onWritten called after a key was saved or deleted */
  constructor(onWritten) {
    this.#onWritten = onWritten;
    this.#draw();
  }

  /** Opens a key, given as bytes. */
  async open(key) {
    if (this.#writing || !(await this.#mayDiscard())) {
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
    this.#draw();
  }

  /** Updates the displayed time to live. */
  tick(now) {
    this.#panel.tick(this.#loaded, now);
  }

  /** Saves if the loaded revision is still current. Without one, only creates the key. */
  async save() {
    const etag = this.#loadedEtag();
    await this.#write(etag === null ? { absent: true } : { etag });
  }

  /** Deletes if the loaded revision is still current. Without one, deletes unconditionally. */
  async remove() {
    const key = this.#key();
    if (this.#writing || this.#lacksKey(key)) {
      return;
    }
    const etag = this.#loadedEtag();
    const what =
      etag === null
        ? 'The key is deleted whatever its value is.'
        : `It is deleted only if it still has revision ${this.#loaded.revision}.`;
    const lines = [what, 'This cannot be undone.'];
    if (!(await ask({ title: `Delete ${keyLabel(key)}?`, lines, verb: 'Delete' }))) {
      return;
    }
    await this.#runWrite(key, 'Not deleted', async (isShown) => {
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
    return this.#loaded !== null && this.#loaded.found ? this.#loaded.etag : null;
  }

  /** The key input has changed, so the loaded entry no longer applies. */
  #keyTyped() {
    const isOnlyShown = this.#loaded !== null && !this.#isDirty();
    if (isOnlyShown) {
      this.#panel.value = '';
    }
    this.#forget();
  }

  #offerTtl() {
    const { expiresAt } = this.#loaded;
    this.#offeredTtl = Number.isFinite(expiresAt) ? `${Math.max(1, Math.ceil((expiresAt - Date.now()) / 1000))}s` : '';
    this.#panel.ttl = this.#offeredTtl;
  }

  #keepsExpiry() {
    return this.#loaded !== null && this.#loaded.found && this.#panel.ttl === this.#offeredTtl;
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
    this.#panel.tell('Reading…');
    try {
      const answer = await get(key);
      if (generation === this.#generation) {
        this.#showLoaded(key, answer);
      }
    } catch (error) {
      if (generation === this.#generation) {
        this.#panel.tell(`Not read. ${why(error)}`, 'bad');
      }
    }
  }

  /** Shows the result of a read. */
  #showLoaded(key, answer) {
    const value = answer.found ? answer.value : new Uint8Array();
    const look = value === null ? collectionLook() : valueLook(value);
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
      bytes: value?.length ?? null,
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
    await this.#runWrite(key, 'Not saved', async (isShown) => {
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
      return `${verb} ${keyLabel(key)} at ${clock(answer.readAt)}: revision ${revision}.`;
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
   * @param act gets a function that says whether the key is still the one shown; returns a sentence
   */
  async #runWrite(key, failedWord, act) {
    const id = hexOf(key);
    const isShown = () => hexOf(this.#key()) === id;
    this.#generation++;
    this.#writing = true;
    this.#panel.tell('Waiting for the response…');
    this.#draw();
    try {
      this.#panel.tell(await act(isShown));
      this.#onWritten();
    } catch (error) {
      this.#failed(error, failedWord, key, isShown());
    } finally {
      this.#writing = false;
      this.#draw();
    }
  }

  #failed(error, failedWord, key, isShown) {
    if (error instanceof Failure && error.status === 412 && isShown) {
      const isGone = error.revision === null || error.revision === '0';
      this.#panel.tell(conflictSentence(this.#loaded, error, this.#outcomeUnknown), 'bad');
      this.#panel.offer(isGone ? 'Load the current state' : 'Load the new value');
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
    this.#panel.draw({
      loaded: this.#loaded,
      fixed: this.#fixed !== null,
      writing: this.#writing,
      dirty: this.#isDirty(),
      permitted: mayWrite(this.#key()),
    });
    if (this.#loaded?.bytes !== null) {
      this.#elements.close();
    }
  }
}
