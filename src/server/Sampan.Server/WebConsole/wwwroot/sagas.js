// Lists sagas, shows one as a timeline, and repairs it.

import { confirm } from './dialog.js';
import { h } from './elements.js';
import { pager } from './pager.js';
import {
  badge, banner, button, choice, code, empty, facts, field, filters, heading, link, more, note, panel, section, table,
  time,
} from './parts.js';
import { ask } from './requests.js';
import { number, plural, seconds } from './text.js';
import { textViewer } from './viewer.js';

/** @import { Question } from './dialog.js' */
/** @import { View } from './view.js' */

/** @type {Record<string, Level | undefined>} */
const levels = {
  succeeded: 'good', undone: 'warn', undoing: 'warn', running: 'busy', waiting: 'busy', failing: 'bad',
  unreadable: 'bad',
};
const states = ['open', 'failing', 'running', 'waiting', 'undoing', 'succeeded', 'undone'];
const searchRequestsMax = 20;

/** @type {(rows: Views['sagas/count']['rows'], kind: 'open' | 'finished') => number} */
export const sumOf = (rows, kind) => rows.reduce((sum, row) => sum + row[kind], 0);

/** @param {SagaRow[]} rows */
export const sagaTable = rows => table([
  ['ID', saga => link(saga.id, ['sagas', saga.name, saga.id]), 'name'],
  ['Saga', saga => [link(saga.name, ['sagas'], { name: saga.name }), more(saga.tenant && `for ${saga.tenant}`)]],
  ['State', saga => [badge(saga.state, levels[saga.state]), more(saga.step && `at ${saga.step}`)]],
  ['Error or reason', saga => h('span', { class: 'short' }, saga.problem), 'wide'],
  ['Time', saga => time(saga.at), 'end'],
], rows, saga => `${saga.name}/${saga.id}`);

/** @param {View} view */
export function showSagas(view) {
  const [name, id] = view.parts;
  return id ? showSaga(name, id) : showList(view, { name, ...view.query });
}

/**
 * Each request searches for a short time. The user continues a longer search.
 * @param {Query} query
 */
async function search({ name, state, tenant, id, page }) {
  let found = await ask('sagas/list', { name, state, tenant, id, before: page });
  for (let sent = 1; sent < searchRequestsMax && found.rows.length === 0 && found.next; sent++) {
    found = await ask('sagas/list', { name, state, tenant, id, before: found.next });
  }

  return found;
}

/** @type {(view: View, query: Query) => Promise<Content>} */
async function showList(view, query) {
  const { name, state, tenant, id } = query;

  // A user can have the permission for only one name.
  const counts = await view.unlessDenied('all names', () => ask('sagas/count')) ?? await ask('sagas/count', { name });
  if (counts.rows.length === 0) {
    return [
      heading('Sagas'),
      panel('Sagas',
        empty('Sagas appear here when an application starts one with the package ', code('Sampan.Sagas'), '.')),
    ];
  }

  const found = await search(query);
  const selected = counts.rows.filter(row => !name || row.name === name);
  const open = number(sumOf(selected, 'open'));
  const finished = number(sumOf(selected, 'finished'));
  return [
    heading('Sagas', { beside: note(`${open} open, and ${finished} finished recently`) }),
    panel('Sagas',
      filters('sagas', [
        choice('Name', 'name', counts.rows.map(row => row.name), name),
        choice('State', 'state', states, state),
        field('ID begins with', 'id', id),
        field('Tenant', 'tenant', tenant),
      ]),
      found.rows.length > 0
        ? h('div', { class: 'moving' }, sagaTable(found.rows))
        : empty(found.next ? 'None of the sagas that were searched so far matches.' : 'No saga matches.'),
      pager(found, 'sagas')),
  ];
}

/** @type {(name: string, id: string) => Promise<Content>} */
async function showSaga(name, id) {
  const saga = await ask('sagas/show', { name, id });
  const { request, operator, signals } = saga;
  return [
    heading(id, {
      parents: [link('Sagas', ['sagas']), link(name, ['sagas'], { name })],
      beside: badge(saga.state, levels[saga.state]),
      actions: saga.mayChange && actionsOf(saga),
    }),
    saga.state === 'failing' && banner('bad', `${saga.step} needs attention.`, saga.problem),
    request && banner('busy', 'A request waits for an instance of the application.', describe(request)),
    signals.map(({ step, by, refusal }) => banner(
      'busy', `A ${refusal ? 'refusal' : 'signal'} for ${step} is stored${by ? `, by ${by}` : ''}.`, refusal)),
    operator?.isRefused
      && banner('warn', 'The last request was refused, because the saga could not follow it.', describe(operator)),
    h('div', { class: 'columns' },
      section('Steps', saga.timeline.length > 0
        ? h('ol', { class: 'timeline' }, saga.timeline.map(showEntry))
        : empty('The steps of this saga were not recorded.')),
      h('div', {},
        section('Details', facts([
          ['Started', saga.started && time(saga.started)],
          ['Ended', !saga.isOpen && time(saga.at)],
          ['Undone because', saga.state !== 'failing' && saga.problem],
          ['Tenant', saga.tenant && link(saga.tenant, ['tenants'], { q: saga.tenant })],
          ['Instance', saga.isOpen && (saga.owner ?? 'none')],
          ['Last request', operator && describe(operator)],
          ['UUID', saga.uuid && code(saga.uuid)],
        ])),
        section('Input', saga.input === null
          ? empty('The input of this saga is no longer stored.')
          : textViewer(saga.input, 'Input')))),
  ];
}

/** @param {SagaRequest} request */
const describe = ({ action, call, by, at, reason }) =>
  [`${action} ${call} by ${by}, `, time(at), reason && `: ${reason}`];

/** @param {SagaEntry} entry */
function showEntry({ name, kind, text, ms, failures = 0, error, by, result }) {
  const isOver = ms !== undefined;
  return h('li', { class: kind },
    h('b', {}, name),
    isOver && h('span', { class: 'note' }, `at ${seconds(Math.max(0, ms) / 1000)}`),
    h('p', {},
      by ? `${text}, by ${by}` : text,
      failures > 0 && ` ${isOver ? 'after' : 'with at least'} ${plural(failures, 'failed attempt')}`),
    error && h('p', { class: kind === 'done' || kind === 'undone' ? 'note' : 'error' }, error),
    result && textViewer(result, `Result of ${name}`));
}

/** @type {(name: string, isRequired: boolean) => HTMLElement} */
const reasonField = (name, isRequired) => field('Reason, which is stored with the saga', name, '',
  { required: isRequired, pattern: isRequired && '.*\\S.*' });

/**
 * @param {Saga} saga
 * @returns {Record<string, [button: string, question: () => Question] | undefined>}
 */
const repairsOf = ({ name, id, step, needsResult }) => ({
  retry: ['Retry', () => ({
    title: `Retry ${step}`, text: 'The call is made again now. It takes effect at most once.', verb: 'Retry',
  })],
  undo: ['Undo', () => ({
    title: `Undo ${name} ${id}?`,
    text: 'The saga stops, and undoes every step that may have run.',
    fields: reasonField('reason', false),
    verb: 'Undo the saga',
    isDangerous: true,
  })],
  refuse: ['Refuse', () => ({
    title: `Did ${step} have no effect?`,
    text: 'The step counts as refused, and only the earlier steps are undone. Check the data of its service first: '
      + 'if the step has taken effect, that effect stays.',
    fields: reasonField('reason', true),
    verb: 'Refuse the step',
    isDangerous: true,
  })],
  resolve: ['Resolve', () => ({
    title: `Was ${step} done by hand?`,
    text: 'It counts as done without a further call, and the saga continues.',
    fields: [
      reasonField('reason', true),
      needsResult && field('Result of the step, as JSON', 'result', '', { required: true }),
    ],
    verb: 'Resolve the step',
    isDangerous: true,
  })],
});

/**
 * The member lists the actions that the saga allows now.
 * @param {Saga} saga
 */
function actionsOf(saga) {
  const { name, id, revision, waitsFor, request } = saga;
  const subject = { name, id, revision };
  const pending = () => request && banner('warn', 'Another request is still waiting.', describe(request));

  /** @param {Question} question */
  const signal = question =>
    confirm({ ...question, details: pending() }, 'sagas/signal', { ...subject, step: waitsFor });

  /** @param {string} action */
  const repairButton = action => {
    const [text, questionOf] = repairsOf(saga)[action] ?? [];
    const open = () => questionOf
      && confirm({ ...questionOf(), details: pending() }, 'sagas/repair', { ...subject, action });
    return text && button(text, open, { kind: action === 'retry' ? 'primary' : undefined });
  };
  return [
    waitsFor && button('Send signal', () => signal({
      title: `Send the signal for ${waitsFor}?`, text: 'The saga continues with its next step.', verb: 'Send signal',
    }), { kind: 'primary' }),
    waitsFor && button('Refuse signal', () => signal({
      title: `Refuse ${waitsFor}?`,
      text: 'The saga undoes its earlier steps.',
      fields: reasonField('refusal', true),
      verb: 'Refuse signal',
      isDangerous: true,
    })),
    saga.actions.filter(action => !waitsFor || action === 'undo' || saga.state === 'failing').map(repairButton),
  ];
}
