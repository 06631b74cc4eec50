// The page header: cluster id, connection state and a one-line health summary.

import { announce } from './dialogs.js';
import { byId, setAttr, setIcon, setText, show } from './dom.js';
import { clock, NONE } from './format.js';
import { connectionWord, oldDataSentence, shownVerdict } from './verdict.js';

const TITLE_MARK = { ok: '✓', warn: '!', bad: '✗', unknown: '?' };

export class HeaderView {
  #verdict = byId('verdict');
  #verdictIcon = byId('verdict').querySelector('svg');
  #oldTags = [...document.querySelectorAll('.old-tag')];
  #lastAnnouncement = '';

  /** Draws connection state and health. Also called without new data, to update elapsed times. */
  update(snapshot, connection, now) {
    setAttr(document.documentElement, 'data-connection', connection.state);
    setAttr(byId('connection'), 'data-state', connection.state);
    setText(byId('connection-text'), connectionWord(connection, now));

    const old = oldDataSentence(connection, now);
    show(byId('old-banner'), old !== null);
    setText(byId('old-banner'), old ?? '');
    const isOld = old !== null && connection.lastDataAt > 0;
    const tag = isOld ? `stale, ${clock(connection.lastDataAt)}` : '';
    this.#oldTags.forEach((node) => setText(node, tag));

    const { level, text } = shownVerdict(snapshot, connection);
    setAttr(this.#verdict, 'data-level', level);
    setAttr(byId('status'), 'data-level', level);
    setIcon(this.#verdictIcon, level);
    setText(byId('verdict-text'), text);
    const page = `${byId('page-title').textContent} – Flotilla`;
    const title = connection.state === 'forbidden' ? page : `${TITLE_MARK[level]} ${page} – ${text}`;
    if (document.title !== title) {
      document.title = title;
    }
    this.#say(connection.state, text);
  }

  /** Announces state changes to screen readers, without elapsed times. */
  #say(state, verdict) {
    const old = state === 'stale' || state === 'reconnecting';
    const words = old ? `The data is outdated: the event stream is ${state}. ${verdict}` : verdict;
    if (state !== 'connecting' && words !== this.#lastAnnouncement) {
      this.#lastAnnouncement = words;
      announce(words);
    }
  }

  /** Draws the cluster-wide fields of a snapshot. */
  describe(snapshot) {
    setText(byId('cluster-id'), snapshot.clusterId ?? NONE);
    setText(byId('version'), snapshot.version ?? NONE);
    show(byId('chaos-on'), snapshot.chaos);
    show(byId('insecure'), snapshot.insecure);
    const grafana = byId('grafana');
    show(grafana, snapshot.grafana !== null);
    setAttr(grafana, 'href', snapshot.grafana ?? '#');
    show(byId('to-advice'), snapshot.findings.length > 0);
    show(byId('to-slow'), snapshot.hasSlowOperations);
  }
}
