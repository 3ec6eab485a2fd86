// Shows configuration documents and their releases. It promotes releases, and rolls them back.

import { addressOf } from './address.js';
import { confirm, prepareDialog, prompt } from './dialog.js';
import { showEditor } from './editor.js';
import { h } from './elements.js';
import { pagedTable, pageFields } from './pager.js';
import {
  badge, banner, button, buttons, checkbox, code, field, filters, heading, link, more, panel, section, time,
} from './parts.js';
import { ask } from './requests.js';
import { rolloutFields } from './rollouts.js';
import { changeColumns, changeTable, showSetting } from './settings.js';
import { number, plural } from './text.js';

/** @import { View } from './view.js' */

/** @type {(document: string, release: number) => HTMLElement} */
const releaseLink = (document, release) => link(`Release ${release}`, ['configuration', document, release]);
const home = () => link('Configuration', ['configuration']);

/** @type {(text: string, document: string, from?: string) => HTMLElement} */
const editLink = (text, document, from) =>
  h('a', { href: addressOf(['configuration', document, 'edit'], { from }), class: 'button primary' }, text);

/** @param {View} view */
export function showConfiguration(view) {
  const [document, part] = view.parts;
  if (!document) {
    return showList();
  }

  if (part === 'edit') {
    return showEditor(view, document);
  }

  return part ? showRelease(document, part, view.query.from) : showDocument(view, document);
}

const create = () => prompt({
  title: 'New document',
  text: 'Its name is usually that of a service. The document exists when you have published its first release.',
  fields: field('Name, with a to z, 0 to 9 and hyphens', 'name', '', { required: true, pattern: '[a-z0-9\\-]{1,63}' }),
  verb: 'Open the editor',
}, async ({ name }) => () => {
  location.hash = addressOf(['configuration', name, 'edit']);
});

async function showList() {
  const answer = await ask('config/list', pageFields());
  return [
    heading('Configuration', { actions: answer.mayCreate && button('New document', create) }),
    panel('Documents', pagedTable(answer, {
      label: 'documents',
      columns: [
        ['Document', one => link(one.name, ['configuration', one.name])],
        ['Main release', one => one.release > 0 ? releaseLink(one.name, one.release) : 'none'],
        ['Rollout', ({ name, rollout }) => rollout ? [releaseLink(name, rollout.release), more(rollout.text)] : '–'],
        ['Instances', ({ instances, rejections }) =>
          [number(instances), ' ', rejections > 0 && badge(plural(rejections, 'rejection'), 'bad')]],
        ['Last change', one => [time(one.time), more(one.author)], 'end'],
      ],
      keyOf: one => one.name,
      ifEmpty: ['Documents appear here when an application uses the package ', code('Sampan.Configuration'), '.'],
    })),
  ];
}

/** @type {(answer: DocumentState['values'], prefix?: string) => Content} */
const valueTable = (answer, prefix) => pagedTable(answer, {
  label: 'values',
  prefix,
  columns: [['Name', one => code(one.name)], ['Value', one => showSetting(one.value, one.name), 'wide']],
  keyOf: one => one.name,
  ifEmpty: 'There are no values.',
});

/**
 * @param {View} view
 * @param {string} document
 */
async function showDocument(view, document) {
  const [state, instances] = await Promise.all([
    ask('config/show', { ...pageFields(), document }),
    ask('config/instances', { ...pageFields('instance'), document }),
  ]);

  // The titles are stored with all values, so they are read only when the document has changed.
  const { value: releases } = await view.keep(
    'releases', () => ask('config/releases', { ...pageFields('release'), document }), state.revision);
  return [
    heading(document, {
      parents: [home()],
      actions: state.mayChange && !state.rollout
        && [editLink('Edit', document), state.canRollBack && button('Roll back', () => rollBack(document))],
    }),
    showUse(document, state),
    section('Values of the main release', valueTable(state.values)),
    h('div', { class: 'columns' },
      section('Releases', releaseTable(document, state, releases)),
      section('Instances', instanceTable(document, instances))),
  ];
}

/** @type {(document: string, state: DocumentState) => Content} */
function showUse(document, state) {
  const { rollout, rejections } = state;
  const usage = `It is used by ${number(state.users)} of ${plural(state.instances, 'instance')}.`;
  const rejection = rejections > 0
    && banner('bad', `The newest release is rejected by ${plural(rejections, 'instance')}.`, state.reason);
  if (rollout) {
    return [
      rejection,
      banner('busy', [releaseLink(document, rollout.release), ` is being rolled out to ${rollout.text}.`],
        usage,
        state.mayChange && buttons(
          button('Promote', () => promote(document, state, rollout), { kind: 'primary' }),
          button('Change the rollout', () => changeRollout(document, state, rollout)),
          button('Roll back', () => rollBack(document)))),
    ];
  }

  return rejection
    || (state.release > 0 && banner('good', [releaseLink(document, state.release), ' is for all instances.'], usage));
}

/** @type {(document: string, state: DocumentState, answer: Views['config/releases']) => Content} */
const releaseTable = (document, state, answer) => pagedTable(answer, {
  label: 'releases',
  prefix: 'release',
  columns: [
    ['Release', one => [
      releaseLink(document, one.number),
      ' ',
      one.number === state.release && badge('main', 'good'),
      one.number === state.rollout?.release && badge('rollout', 'busy'),
    ]],
    ['Note', one => one.note],
    ['Published', one => [time(one.time), more(one.author)], 'end'],
  ],
  keyOf: one => one.number,
  ifEmpty: 'The document has no release yet.',
});

/** @type {(document: string, answer: Views['config/instances']) => Content} */
const instanceTable = (document, answer) => pagedTable(answer, {
  label: 'instances',
  prefix: 'instance',
  columns: [
    ['Instance', one => [link(one.name, ['services', one.service]), more(one.labels)]],
    ['Uses', one => [
      one.release > 0 ? releaseLink(document, one.release) : 'no release',
      ' ',
      one.rejected !== null && [badge(`rejects ${one.rejected}`, 'bad'), more(one.reason)],
    ]],
  ],
  keyOf: one => `${one.service}/${one.name}`,
  ifEmpty: 'No running instance uses the document.',
});

/** @type {(document: string, release: string, from: string | undefined) => Promise<Content>} */
async function showRelease(document, release, from) {
  const [answer, values] = await Promise.all([
    ask('config/release', { ...pageFields(), document, release, from }),
    ask('config/values', { ...pageFields('value'), document, release }),
  ]);
  return [
    heading(`Release ${release}`, {
      parents: [home(), link(document, ['configuration', document])],
      actions: answer.mayReturn && editLink('Return to this release', document, release),
    }),
    section('Differences',
      filters('releases', field('Compared with release', 'from', `${answer.from}`, { inputmode: 'numeric' })),
      pagedTable(answer.changes, {
        label: 'differences',
        columns: changeColumns(`Release ${answer.from}`, `Release ${release}`),
        keyOf: one => one.name,
        ifEmpty: 'The values are the same.',
      })),
    section('All values', valueTable(values, 'value')),
  ];
}

/** @param {string} document */
const rollBack = document => prepareDialog(
  () => ask('config/rollback-plan', { document }),
  ({ revision, target, changes, risk }) => confirm({
    title: `Return ${document} to release ${target}?`,
    text: 'Running instances use its values immediately.',
    details: [risk && banner('warn', risk), changeTable(changes, 'Now', `Release ${target}`)],
    verb: 'Roll back',
    isDangerous: true,
  }, 'config/rollback', { document, revision }));

/** @type {(document: string, state: DocumentState, rollout: Rollout) => void} */
const promote = (document, { revision, rejections }, { release }) => confirm({
  title: `Promote release ${release} of ${document}?`,
  text: 'It becomes the main release, and all instances use it immediately.',
  fields: rejections > 0 && checkbox('Promote it although instances have rejected it', 'force', true),
  verb: 'Promote',
}, 'config/promote', { document, revision });

/** @type {(document: string, state: DocumentState, rollout: Rollout) => void} */
const changeRollout = (document, { revision }, rollout) => confirm({
  title: `Change the rollout of release ${rollout.release}`,
  text: 'A higher percentage only adds instances.',
  fields: rolloutFields(document, rollout),
  verb: 'Change the rollout',
}, 'config/rollout', { document, revision });
