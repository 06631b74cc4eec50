// Looks up the slot, group and leader of a key while the user types it.

import { utf8, percentEncoded, keyLabel, textOf } from './bytes.js';
import { RedisOffer } from './databases.js';
import { byId, setAttr, setText, show } from './dom.js';
import { integer } from './format.js';
import { describe, Failure, json } from './http.js';

const PAUSE_MILLIS = 200;

export class LocateView {
  #input = byId('locate-input');
  #result = byId('locate-result');
  #text = byId('locate-text');
  #members = byId('locate-members');
  #open = byId('locate-open');
  #redis = new RedisOffer(byId('locate-redis'), (key) => {
    this.#input.value = textOf(key);
    this.#input.focus();
    this.#ask();
  });
  #timer = 0;
  #pendingRequest = null;
  #found = null;
  #epoch = null;

  /** @param onOpen called with the key as text to open it in the key explorer */
  constructor(onOpen) {
    this.#input.addEventListener('input', () => this.#typed());
    byId('locate-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#ask();
    });
    this.#open.addEventListener('click', () => {
      if (this.#found !== null) {
        onOpen(this.#found.key);
      }
    });
  }

  #typed() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#ask(), PAUSE_MILLIS);
  }

  async #ask() {
    clearTimeout(this.#timer);
    this.#pendingRequest?.abort();
    this.#pendingRequest = null;
    const key = this.#input.value;
    this.#redis.show(utf8(key));
    if (key === '') {
      this.#forget('');
      return;
    }
    const asking = new AbortController();
    this.#pendingRequest = asking;
    try {
      const path = `/api/locate?key=${percentEncoded(utf8(key))}`;
      const answer = await json('GET', path, { signal: asking.signal });
      if (this.#pendingRequest === asking) {
        this.#show(key, answer);
      }
    } catch (error) {
      if (this.#pendingRequest === asking) {
        const why = error instanceof Failure ? describe(error) : String(error.message);
        this.#forget(`The location of ${keyLabel(utf8(key))} is unknown. ${why}`);
      }
    }
  }

  #show(key, answer) {
    const group = typeof answer.group === 'string' ? answer.group : null;
    if (!Number.isInteger(answer.slot) || group === null) {
      this.#forget('The balancer gave no slot for this key.');
      return;
    }
    this.#found = {
      key,
      slot: answer.slot,
      group,
      leader: typeof answer.leader === 'string' ? answer.leader : null,
      members: Array.isArray(answer.members) ? answer.members.map(String).slice(0, 64) : [],
    };
    this.#draw();
  }

  #forget(message) {
    this.#found = null;
    setAttr(this.#result, 'data-group', null);
    setAttr(this.#result, 'data-slot', null);
    show(this.#open, false);
    setText(this.#text, message);
    setText(this.#members, '');
  }

  /** Keeps leader and members of the answer up to date. */
  update(state) {
    const found = this.#found;
    const epoch = state.snapshot.ringEpoch;
    if (found !== null && this.#epoch !== null && epoch !== this.#epoch) {
      // Slots have moved to other groups.
      this.#ask();
    }
    this.#epoch = epoch;
    const group = found === null ? null : state.group(found.group);
    if (group !== null) {
      found.leader = group.leader;
      found.members = group.members.map((member) => member.node);
      this.#draw();
    }
  }

  #draw() {
    const { slot, group, leader, members } = this.#found;
    setAttr(this.#result, 'data-group', group);
    setAttr(this.#result, 'data-slot', slot);
    const led = leader === null ? 'no leader now' : `leader ${leader}`;
    setText(this.#text, `Slot ${integer(slot)}, group ${group}, ${led}`);
    setText(this.#members, members.length === 0 ? '' : `Members: ${members.join(', ')}`);
    show(this.#open, true);
  }
}
