// The console of a cluster. This file starts it, and shows the summary beside each view.

import { addressOf, readAddress } from './address.js';
import { find, h, update } from './elements.js';
import { kindOf } from './errors.js';
import { conditionBanners } from './overview.js';
import { button } from './parts.js';
import { pollView, refreshView, showsState } from './router.js';
import { session } from './session.js';
import { explainMissingState, findInterruptedMoves, findState, readings } from './state.js';
import { plural } from './text.js';
import { zoneName } from './times.js';
import { askForUser, signIn, signOut } from './users.js';

const tickMs = 500;

/** @returns {{ level: Level, text: string }} */
function summarize() {
  const state = findState();
  if (!state) {
    return explainMissingState() ? { level: 'bad', text: 'State unknown' } : { level: 'plain', text: 'Loading …' };
  }

  const { alarms } = readings();
  const known = alarms.isOutdated ? undefined : alarms.value;
  const levels = [state.level, ...state.problems.map(problem => problem.level), findInterruptedMoves()?.level];
  const problemCount = levels.filter(level => level === 'bad' || level === 'warn').length;
  const counts = [problemCount > 0 && plural(problemCount, 'problem'), known?.total && plural(known.total, 'alarm')];
  const text = counts.filter(Boolean).join(', ');
  if (text === '') {
    return known ? { level: 'good', text: 'No problems' } : { level: 'plain', text: 'Alarms unknown' };
  }

  const isBad = levels.includes('bad') || known?.rows.some(alarm => !alarm.acknowledgement);
  return { level: isBad ? 'bad' : 'warn', text };
}

function showSummary() {
  const { level, text } = summarize();
  const { root } = readAddress().query;
  const version = readings().cluster.value?.version;
  update(find('summary'),
    h('a', { href: addressOf([]), class: `badge ${level}` }, text),
    root && h('p', {}, `Root ${root}`),
    session.user && h('p', { id: 'user' }, `Signed in as ${session.user} `, button('Sign out', signOut)),
    h('p', { class: 'version' }, `Times in ${zoneName()}`),
    version && h('p', { class: 'version' }, `Sampan ${version}`));
  update(find('condition'), !showsState() && conditionBanners({ isBrief: true }));
  const title = find('view').querySelector('h1')?.textContent;
  document.title = [level !== 'good' && text, title, 'Sampan'].filter(Boolean).join(' – ');
}

function tick() {
  if (document.hidden) {
    return;
  }

  const { cluster, alarms, moves } = readings();
  cluster.poll();
  alarms.poll();
  moves.poll();
  pollView();
  showSummary();
  if (kindOf(alarms.error) === 'needsUser') {
    askForUser();
  }
}

addEventListener('changed', () => {
  readings().alarms.refresh();
  refreshView();
  tick();
});
addEventListener('other-user', () => update(find('done')));
addEventListener('state', tick);
addEventListener('hashchange', tick);
document.addEventListener('visibilitychange', tick);
find('skip').onclick = () => find('view').querySelector('h1')?.focus();
find('sign-in-form').onsubmit = signIn;
setInterval(tick, tickMs);
tick();
