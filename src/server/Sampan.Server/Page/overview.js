// The first view: what is wrong, and what the applications do.

import { addressOf, readAddress } from './address.js';
import { alarmTable } from './alarms.js';
import { h } from './elements.js';
import { figure, levelsOf, ratesOf } from './graphs.js';
import { findLeader, historyMs, isWell, page } from './members.js';
import { total } from './metrics.js';
import { banner, heading, link, panel, section } from './parts.js';
import { findProblems } from './problems.js';
import { ask } from './requests.js';
import { sagaTable } from './sagas.js';
import { number, rate } from './text.js';
import { askForUser } from './users.js';

const waitMs = 700;
const newestMax = 8;

// What is known about sagas, for one user and one root. It is read beside the view, which must work without a leader.
let sagas = {};

async function readSagas(state) {
  try {
    const { rows, revision } = await ask('sagas/count', { since: state.revision });
    const finished = (state.history.at(-1)?.finished ?? 0) + total(rows, row => row.finishedSince);
    const now = { at: Date.now(), open: total(rows, row => row.open), finished };
    state.history = [...state.history.filter(one => now.at - one.at < historyMs), now];
    state.revision = revision === '0' ? null : revision;
    state.newest = rows.length === 0 ? [] : (await ask('sagas/list')).rows.slice(0, newestMax);
  } catch (error) {
    state.revision = null;
    state.isRefused = error.needsUser || error.isDenied;
  }

  state.reading = null;
}

async function pollSagas() {
  const viewer = `${page.token} ${readAddress().query.root}`;
  if (sagas.viewer !== viewer) {
    sagas = { viewer, history: [], newest: [] };
  }

  if (!sagas.isRefused) {
    sagas.reading ??= readSagas(sagas);
    await Promise.race([sagas.reading, new Promise(resolve => setTimeout(resolve, waitMs))]);
  }
}

export async function showOverview() {
  await pollSagas();
  if (page.alarms.needsUser) {
    askForUser();
  }

  return [
    heading('Overview'),
    h('div', { id: 'problems', role: 'status' }, page.isRead ? showProblems() : banner('plain', 'Reading …')),
    page.alarms.total > 0 && section('Alarms', alarmTable(page.alarms)),
    panel('Figures', h('dl', { class: 'figures' }, showFigures())),
    sagas.newest.length > 0 && section('Newest sagas', h('div', { class: 'moving' }, sagaTable(sagas.newest)),
      h('p', {}, link('All sagas', ['sagas']))),
  ];
}

function describeHealth(problems) {
  if (problems.some(problem => problem.isOfRegions)) {
    return 'The keys of etcd\'s API can be read and written.';
  }

  if (problems.length > 0) {
    return 'The cluster accepts reads and writes.';
  }

  return page.members.size === 1 ? 'The only member works.' : `All ${page.members.size} members work.`;
}

function showProblems() {
  const problems = findProblems();
  const leader = findLeader();
  const alarms = page.alarms.unknown ?? (page.alarms.total === 0 && 'There are no alarms.');
  const good = banner('good', describeHealth(problems),
    [page.margin, leader && `${leader.name} leads.`, alarms].filter(Boolean).join(' '));
  const shown = problems.map(({ level, text, advice, place = 'cluster' }) =>
    banner(level === 'note' ? 'plain' : level, h('a', { href: addressOf([place]) }, text), advice));
  if (problems.some(problem => problem.level === 'bad')) {
    return shown;
  }

  return problems.some(problem => problem.level === 'warn') ? [shown, good] : [good, shown];
}

function showFigures() {
  const wells = [...page.members.values()].filter(isWell);
  const histories = wells.map(member => member.history);
  const [finished, writes] = [ratesOf([sagas.history], 'finished'), ratesOf(histories, 'writes')];
  const [messages, lag] = [levelsOf(histories, 'messages'), levelsOf(histories, 'lag')];
  const perSecond = values => values.at(-1) === null ? '–' : `${rate(values.at(-1))} /s`;

  // Each member reports the partitions that it leads. A plain number would look like lost messages.
  const level = values => `${wells.length < page.members.size ? '≥ ' : ''}${number(values.at(-1) ?? 0)}`;
  const open = sagas.history.at(-1)?.open;
  return [
    figure(link('Sagas', ['sagas']), perSecond(finished),
      open === undefined ? 'unknown' : `finished, and ${number(open)} open`, finished),
    figure(link('Messages', ['messages']), level(messages), 'stored in all topics', messages),
    figure(link('Lag', ['messages', 'groups']), level(lag), 'messages wait for consumers', lag),
    figure(link('Writes', ['cluster']), perSecond(writes), 'to both kinds of keys', writes),
  ];
}
