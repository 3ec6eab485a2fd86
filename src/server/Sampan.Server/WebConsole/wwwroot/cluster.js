// Shows the members, their load, and the regions with the latest decisions about them.

import { h } from './elements.js';
import { figure, series } from './graphs.js';
import { conditionBanners, describeAge } from './overview.js';
import { pagedTable, pageFields } from './pager.js';
import { badge, facts, heading, known, link, more, note, section, table, time } from './parts.js';
import { ask } from './requests.js';
import { findState } from './state.js';
import { counted, number, plural, seconds, size } from './text.js';

/** @import { View } from './view.js' */

/** @type {Record<string, Level | undefined>} */
const roleLevels = { leader: 'good', 'no answer': 'bad', 'no leader': 'bad' };

/** @param {number | null} limit The bound of a histogram's bucket. */
function describeLimit(limit) {
  if (limit === null) {
    return '–';
  }

  return limit === Number.MAX_VALUE ? 'many seconds' : `≤ ${seconds(limit)}`;
}

/** @param {View} view */
export async function showCluster(view) {
  const state = findState();
  const regions = view.beside('regions', () => ask('regions/list', pageFields()));

  // Without a leader, the last reports of the regions can name leaders that no longer are.
  const shown = state?.group ? regions.value : undefined;
  return [
    heading('Cluster'),
    h('div', { id: 'problems', role: 'status' }, conditionBanners({})),
    state && [
      section('Members',
        memberTable(state.members),
        note('Disk sync: 99 % of the syncs in the last minute took at most this time.')),
      section('Load', h('dl', { class: 'figures' }, showFigures(state))),
      state.group && section('Group of the etcd keys', facts([
        ['Term', counted(state.group.term)],
        ['Commit index', counted(state.group.commitIndex)],
        ['Revision', counted(state.group.revision)],
      ])),
      section('Regions',
        state.group ? describeAge(regions) : note('The regions are unknown while the cluster is unavailable.'),
        shown && showRegions(shown)),
    ],
    shown?.decisions && shown.decisions.length > 0 && section('Latest decisions', decisionTable(shown.decisions)),
  ];
}

/** @param {MemberState[]} members */
const memberTable = members => table([
  ['Member', one => [one.name, more(`${one.urls[0] ?? 'no address'}${one.isSelf ? ' (answers the console)' : ''}`)]],
  ['Role', one => badge(one.role, roleLevels[one.role])],
  ['Log', one => known(one.isUpToDate, isUpToDate => isUpToDate ? 'up to date' : 'behind')],
  ['Disk sync', one => describeLimit(one.syncSeconds)],
  ['Memory', one => known(one.memoryBytes, size)],
  ['Started', one => [known(one.uptimeSeconds, uptime => `${seconds(uptime)} ago`), more(one.version)]],
], members, one => one.id);

/** @param {ClusterState} state */
function showFigures({ figures, group }) {
  const bound = figures.isPartial ? '≥ ' : '';
  return [
    series('Writes', figures, 'writes', 'to both kinds of keys'),
    series('Reads', figures, 'reads', 'of both kinds of keys'),
    figure('Failed requests', bound + number(figures.failures), 'for etcd keys, in the last minute'),
    figure('Answer time', describeLimit(figures.answerSeconds), '99 % in the last minute'),
    group && figure(link('etcd keys', ['keys']), size(group.sizeBytes),
      group.quotaBytes === null ? 'no quota' : `of ${size(group.quotaBytes)}`),
    group && figure(link('Leases', ['keys', 'leases']), number(group.leases), ''),
    figure('Watchers', bound + number(figures.watchers), ''),
  ];
}

/** @param {Regions} answer */
function showRegions(answer) {
  const { members = [], warnings = [], bytes = 0, pausedUntil } = answer;

  /** @type {[string, Content][]} */
  const shares = members.map(({ name, leads, has, isDraining }) => [
    name,
    `${leads === null ? 'no answer' : `leads ${number(leads)}`}, has ${plural(has, 'region')}`
      + (isDraining ? ', draining' : ''),
  ]);
  return [
    members.length > 0
      && facts([['Size', size(bytes)], ...shares, ['Only repairs until', pausedUntil && time(pausedUntil)]]),
    warnings.map(warning => h('p', { class: 'error' }, `Warning: ${warning}.`)),
    pagedTable(answer, {
      label: 'regions',
      columns: [
        ['Region', one => one.name],
        ['Keys', one => one.keys, 'wide'],
        ['Size', one => known(one.bytes, size)],
        ['Leader', one => one.leader ?? badge('unknown', 'warn')],
        ['Members', one => [one.voters, more(one.learners && `learners: ${one.learners}`)]],
        ['Requests/s', one => one.rate === null || one.leader === null ? '–' : number(one.rate)],
        ['Change', one => one.change || '–'],
      ],
      keyOf: one => one.name,
      ifEmpty: 'Regions appear here when an application uses the key-value store or the message queue.',
    }),
  ];
}

/** @param {NonNullable<Regions['decisions']>} decisions */
const decisionTable = decisions => table([
  ['Time', one => time(one.time)],
  ['Region', one => one.region],
  ['Decision', one => [one.text, more(`because ${one.reason}`)], 'wide'],
  ['Outcome', one => one.failure ?? (one.seconds === null ? 'in progress' : `done after ${seconds(one.seconds)}`)],
], decisions, one => `${one.time} ${one.region}`);
