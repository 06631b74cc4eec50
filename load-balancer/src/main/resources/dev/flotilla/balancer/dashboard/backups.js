// The targets of backups, each with its age.

import { command } from './advice.js';
import { byId, h, icon, reconcile, setAttr, setIcon, setText, show } from './dom.js';
import { seconds } from './format.js';

const COMMANDS = {
  'Take one backup': 'flotilla backup create TARGET',
  'Back up continuously': 'flotilla backup run TARGET',
  'List the restore points': 'flotilla backup list TARGET',
  'Check a target': 'flotilla backup verify TARGET',
};

const NEEDS_CLUSTER = / (create|run) /;

/** The age of one target, or of the worst. Pure. */
export function ageText({ known, restorableAgeMillis }) {
  if (!known) {
    return 'not known';
  }
  return restorableAgeMillis === null ? 'none yet' : `${seconds(restorableAgeMillis / 1000)} old`;
}

function targetSentence(target) {
  if (target.known && target.restorableAgeMillis === null) {
    return `${target.late ? 'Late: there' : 'There'} is no restore point yet`;
  }
  return `${target.late ? 'Late: the' : 'The'} newest restore point is ${ageText(target)}`;
}

function expectation({ continuous, stopped, backupAgeMillis, limitMillis }) {
  const newest = continuous && backupAgeMillis !== null ? ` The newest complete backup is ${seconds(backupAgeMillis / 1000)} old.` : '';
  if (limitMillis === null) {
    return 'No further backup is expected.';
  }
  const service = stopped ? 'The backup service has stopped writing here' : 'The backup service writes here';
  return `${continuous ? service : 'Single backups go here'}.${newest} The target counts as late after ${seconds(limitMillis / 1000)}.`;
}

function item({ name }) {
  const mark = icon('ok');
  const age = h('strong', { class: 'target-age' });
  const why = h('span', { class: 'step-why' });
  const root = h('li', { class: 'step', 'data-testid': 'backup-target' }, mark, h('code', { text: name }), age, why);

  function update(target) {
    const watched = target.known && target.limitMillis !== null;
    setIcon(mark, target.late || target.stopped ? 'warn' : watched ? 'ok' : 'info');
    setText(age, targetSentence(target));
    setAttr(root, 'data-late', target.late ? 'yes' : null);
    setText(why, expectation(target));
  }

  return { root, update };
}

export class BackupsView {
  update({ backup, clusterArguments }) {
    const lines = Object.entries(COMMANDS).map(([what, line]) => ({ what, line: line + (NEEDS_CLUSTER.test(line) ? clusterArguments : '') }));
    reconcile(byId('backup-commands'), lines, ({ line }) => line, ({ what, line }) => ({
      root: h('div', {}, h('dt', { text: what }), h('dd', {}, command(line))),
      update: () => {},
    }));
    const targets = backup?.targets ?? [];
    show(byId('backups'), targets.length > 0);
    show(byId('no-backups'), targets.length === 0);
    setText(byId('no-backups-title'), backup === null ? 'This cluster has no backup yet' : 'No node currently reports a backup target');
    reconcile(byId('backup-targets'), targets, (target) => target.name, item);
  }
}
