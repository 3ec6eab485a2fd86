// Shows the members, their load, and the regions with the latest decisions about them.

import { h } from './elements.js';
import { figure, ratesOf } from './graphs.js';
import { findLeader, isWell, lagOf, page } from './members.js';
import { growth, minuteMs, slowest, total } from './metrics.js';
import {
  badge, empty, facts, heading, link, more, note, pagedTable, pageFields, section, table, time,
} from './parts.js';
import { ask, explain } from './requests.js';
import { bytes, clock, number, plural, rate, seconds } from './text.js';

const waitMs = 700;

// The regions are read beside the view, because the members must be visible while no request gets an answer.
let regions = {};

async function pollRegions() {
  const viewer = JSON.stringify([page.token, pageFields()]);
  if (regions.viewer !== viewer) {
    regions = { viewer };
  }

  const state = regions;
  if (!state.error?.needsUser && !state.error?.isDenied) {
    state.reading ??= ask('regions/list', pageFields()).then(
      answer => Object.assign(state, { answer, error: null, reading: null }),
      error => Object.assign(state, { error, reading: null }));
    await Promise.race([state.reading, new Promise(resolve => setTimeout(resolve, waitMs))]);
  }
}

export async function showCluster() {
  await pollRegions();
  const wells = [...page.members.values()].filter(isWell);
  const leader = findLeader();
  const now = (leader ?? wells[0])?.now;
  return [
    heading('Cluster', { beside: note(page.margin) }),
    section('Members', memberTable(), note('Disk sync: 99 % of the syncs in the last minute took at most this time.')),
    now && section('Load', h('dl', { class: 'figures' }, showFigures(wells, now))),
    now && section('Group of the etcd keys', facts([
      ['Leader', leader?.name ?? 'none'], ['Term', number(now.term)], ['Commit index', number(now.commit)],
      ['Entries in the log', number(now.logEntries)], ['Revision', number(now.revision)],
    ])),
    section('Regions', regions.error && empty(explain(regions.error)), regions.answer && showRegions(regions.answer)),
    regions.answer?.decisions?.length > 0 && section('Latest decisions', decisionTable(regions.answer.decisions)),
  ];
}

const limitOf = limit => limit === null ? '–' : `${limit < Infinity ? '≤ ' : ''}${seconds(limit)}`;

function roleOf(member) {
  if (!isWell(member)) {
    return [badge('no answer', 'bad'), more(member.now && `since ${clock(member.now.at)}`)];
  }

  return member.now.isLeader ? badge('leader', 'good') : badge(member.isLearner ? 'learner' : 'follower');
}

function describeLag(member) {
  if (member.now.isLeader || !findLeader()) {
    return '–';
  }

  return lagOf(member) > 0 ? `${number(lagOf(member))} entries` : 'up to date';
}

function memberTable() {
  const ifWell = describe => member => isWell(member) ? describe(member) : '–';
  return table([
    ['Member', ({ id, name, urls }) => [name,
      more(`${urls[0] ?? 'no address'}${id === page.home ? ' (this one)' : ''}`)]],
    ['Role', roleOf],
    ['Behind the leader', ifWell(describeLag)],
    ['Disk sync', ifWell(member => limitOf(slowest([member], 'syncs')))],
    ['Memory', ifWell(member => bytes(member.now.memory))],
    ['Started', ifWell(({ now }) => [`${seconds(Date.now() / 1000 - now.startedAt)} ago`, more(now.version)])],
  ], [...page.members.values()], member => member.id);
}

function showFigures(wells, now) {
  const rateOf = (title, name) => {
    const rates = ratesOf(wells.map(member => member.history), name);
    return figure(title, `${rate(rates.at(-1) ?? 0)} /s`, `up to ${rate(Math.max(...rates))}`, rates);
  };
  const hasQuota = now.quota < 2 ** 60;
  return [
    rateOf('Writes', 'writes'),
    rateOf('Reads', 'reads'),
    figure('Failed requests', number(total(wells, one => growth(one, 'failures', minuteMs))), 'in the last minute'),
    now.times.size > 0 && figure('Answer time', limitOf(slowest(wells, 'times')), '99 % in the last minute'),
    figure(link('etcd keys', ['keys']), bytes(now.size),
      hasQuota ? `${number(100 * now.size / now.quota, 1)} % of ${bytes(now.quota)}` : 'no quota'),
    figure(link('Leases', ['keys', 'leases']), number(now.leases), ''),
    figure('Watchers', number(total(wells, one => one.now.watchers)),
      `${number(total(wells, one => one.now.slowWatchers))} wait for events`),
  ];
}

function showRegions(answer) {
  const { members = [], warnings = [], pausedUntil } = answer;
  return [
    members.length > 0 && facts([
      ['Size', bytes(answer.bytes)],
      ...members.map(one => [
        one.name, `leads ${number(one.leads)}, has ${plural(one.has, 'region')}${one.isDraining ? ', draining' : ''}`]),
      ['Only repairs until', pausedUntil && time(pausedUntil)],
    ]),
    warnings.map(warning => h('p', { class: 'error' }, `Warning: ${warning}.`)),
    pagedTable(answer, {
      label: 'regions',
      columns: [
        ['Region', one => one.name], ['Keys', one => one.keys, 'wide'], ['Size', one => bytes(one.bytes)],
        ['Leader', one => one.leader], ['Members', one => [one.voters,
          more(one.learners && `learners: ${one.learners}`)]],
        ['Requests/s', one => one.rate === null ? '–' : number(one.rate)], ['Change', one => one.change || '–'],
      ],
      keyOf: one => one.name,
      ifEmpty: 'Regions appear here when an application uses the key-value store or the message queue.',
    }),
  ];
}

const decisionTable = decisions => table([
  ['Time', one => time(one.time)],
  ['Region', one => one.region],
  ['Decision', one => [one.text, more(`because ${one.reason}`)], 'wide'],
  ['Outcome', one => one.failure ?? (one.seconds === null ? 'in progress' : `done after ${seconds(one.seconds)}`)],
], decisions, one => `${one.time} ${one.region}`);
