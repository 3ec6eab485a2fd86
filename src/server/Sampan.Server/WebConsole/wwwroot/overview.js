// The first view: what is wrong, and what the applications do.

import { alarmTable } from './alarms.js';
import { h } from './elements.js';
import { explain, isRefusal } from './errors.js';
import { figure, series } from './graphs.js';
import { banner, heading, link, note, panel, section } from './parts.js';
import { ask } from './requests.js';
import { sagaTable, sumOf } from './sagas.js';
import { explainMissingState, findInterruptedMoves, findState, readings } from './state.js';
import { number } from './text.js';
import { clock } from './times.js';

/** @import { Reading } from './reading.js' */
/** @import { View } from './view.js' */

const newestMax = 8;

/**
 * Shows the condition of the cluster and its problems. The brief form has only what is wrong.
 * @returns {Content}
 */
export function conditionBanners({ isBrief = false, more = '' }) {
  const state = findState();
  if (!state) {
    const reason = explainMissingState();
    if (reason) {
      return banner('bad', 'The state of the cluster is unknown.', reason);
    }

    return !isBrief && banner('plain', 'Loading …');
  }

  const condition = banner(state.level, state.headline, `${state.detail} ${more}`.trim());
  const urgent = state.problems.filter(problem => problem.level !== 'plain');
  const moves = findInterruptedMoves();
  const ofMoves = moves && banner(moves.level, link(moves.text, ['tenants'], { q: 'interrupted' }));
  if (isBrief) {
    const [first] = urgent;
    return [state.level !== 'good' && condition, first && banner(first.level, link(first.text, [])), ofMoves];
  }

  /** @param {ClusterState['problems']} problems */
  const show = problems => problems.map(({ level, text, advice }) => banner(level, text, advice));
  const notes = show(state.problems.filter(problem => problem.level === 'plain'));
  const wrong = [show(urgent), ofMoves];
  return state.level === 'good' ? [wrong, condition, notes] : [condition, wrong, notes];
}

/**
 * Says so if a part of a view is loading, outdated or missing.
 * @param {Reading<unknown>} reading
 */
export function describeAge(reading) {
  const reason = reading.error === null ? '' : explain(reading.error);
  if (reading.isOutdated) {
    return h('p', { class: 'error' }, `Outdated: this is the state of ${clock(reading.readAt)}. ${reason}`);
  }

  return reading.value === undefined && note(reason || 'Loading …');
}

async function readSagas() {
  const { rows } = await ask('sagas/count');
  const newest = rows.length === 0 ? [] : (await ask('sagas/list')).rows.slice(0, newestMax);
  return { open: sumOf(rows, 'open'), finished: sumOf(rows, 'finished'), newest };
}

/** @param {Reading<Views['alarms/list']>} alarms */
function describeAlarms(alarms) {
  if (isRefusal(alarms.error)) {
    return 'The alarms are unknown without a user who may read them.';
  }

  if (alarms.error !== null || alarms.isOutdated) {
    return 'The alarms cannot be read.';
  }

  return alarms.value?.total === 0 ? 'There are no alarms.' : '';
}

/** @param {View} view */
export async function showOverview(view) {
  const { alarms } = readings();
  const sagas = view.beside('sagas', readSagas);
  const counts = sagas.isOutdated ? undefined : sagas.value;
  const figures = findState()?.figures;
  return [
    heading('Overview'),
    h('div', { id: 'problems', role: 'status' }, conditionBanners({ more: describeAlarms(alarms) })),
    alarms.value && alarms.value.rows.length > 0 && section('Alarms', describeAge(alarms), alarmTable(alarms.value)),
    figures && panel('Figures', h('dl', { class: 'figures' },
      figure(link('Open sagas', ['sagas']), counts ? number(counts.open) : '–',
        counts ? `and ${number(counts.finished)} finished recently` : 'unknown'),
      series(link('Messages', ['messages']), figures, 'messages', 'stored in all topics'),
      series(link('Lag', ['messages', 'groups']), figures, 'lag', 'messages wait for consumers'),
      series(link('Writes', ['cluster']), figures, 'writes', 'to both kinds of keys'))),
    sagas.value && sagas.value.newest.length > 0
      && section('Sagas', describeAge(sagas), sagaTable(sagas.value.newest), h('p', {}, link('All sagas', ['sagas']))),
  ];
}
