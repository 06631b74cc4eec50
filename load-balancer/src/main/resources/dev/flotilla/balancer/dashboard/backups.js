// The targets of backups, each with its age.

import { byId, h, icon, reconcile, setAttr, setIcon, setText, show } from './dom.js';
import { millis } from './format.js';

/** Of one target, or of the worst. Pure. */
export function ageText({ known, restorableAgeMillis }) {
  if (!known) {
    return 'not known';
  }
  return restorableAgeMillis === null ? 'none yet' : `restorable to ${millis(restorableAgeMillis)} ago`;
}

function expectation({ continuous, limitMillis }) {
  if (limitMillis === null) {
    return 'No further backup is expected.';
  }
  return `${continuous ? 'flotilla backup run should write' : 'Single backups should go'} here. It is late after ${millis(limitMillis)}.`;
}

function item({ name }) {
  const mark = icon('ok');
  const age = h('strong', { class: 'step-state' });
  const why = h('span', { class: 'step-why' });
  const root = h('li', { class: 'step', 'data-testid': 'backup-target' }, mark, h('span', {}, age, h('span', { text: name })), why);

  function update(target) {
    const watched = target.known && target.limitMillis !== null;
    setIcon(mark, target.late ? 'warn' : watched ? 'ok' : 'info');
    setText(age, `${target.late ? 'late: ' : ''}${ageText(target)}`);
    setAttr(root, 'data-late', target.late ? 'yes' : null);
    setText(why, expectation(target));
  }

  return { root, update };
}

export class BackupsView {
  update({ backup }) {
    const targets = backup?.targets ?? [];
    show(byId('backups'), targets.length > 0);
    reconcile(byId('backup-targets'), targets, (target) => target.name, item);
  }
}
