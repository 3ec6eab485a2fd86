// Shows the instances of services and the tenants. It disables instances, and changes their weights.

import { confirm } from './dialog.js';
import { pagedTable, pageFields } from './pager.js';
import { actionColumn, badge, button, code, field, heading, link, more, note, panel, section } from './parts.js';
import { ask } from './requests.js';
import { number } from './text.js';

/** @import { View } from './view.js' */

/** @param {string} service */
const serviceLink = service => link(service, ['services', service]);

/** @param {Weight} weight */
const changeWeight = ({ service, kind, name, weight, revision }) => confirm({
  title: `Weight of ${kind} ${name} of ${service}`,
  text: 'Instances get requests in proportion to their weights. The usual weight is 100, and with 0 an instance gets '
    + 'none. An empty field removes the weight that was set.',
  fields: field('Weight', 'weight', `${weight ?? ''}`, { inputmode: 'numeric', placeholder: 'not set' }),
  verb: 'Set the weight',
}, 'services/weight', { service, [kind]: name, revision });

/** @param {Instance} instance */
const enable = ({ service, name, whenEnabled, revision }) => confirm({
  title: `Enable ${name} of ${service}?`,
  text: whenEnabled,
  verb: 'Enable',
}, 'services/enable', { service, instance: name, revision });

/** @param {Instance} instance */
const disable = ({ service, name, isOnly }) => confirm({
  title: `Disable ${name} of ${service}?`,
  text: [
    'It keeps running, but callers send it no new requests until you enable it.',
    isOnly && ' It is the only instance that gets requests now.',
  ],
  verb: 'Disable',
  isDangerous: true,
}, 'services/disable', { service, instance: name });

/** @param {Instance} instance */
function actionsOf(instance) {
  const { name, ofInstance, ofVersion } = instance;
  return [
    instance.isDisabled
      ? button('Enable', () => enable(instance), { label: `Enable ${name}` })
      : button('Disable', () => disable(instance), { label: `Disable ${name}` }),
    button('Weight', () => changeWeight(ofInstance), { label: `Weight of ${name}` }),
    ofVersion && button('Version\'s weight', () => changeWeight(ofVersion), { label: `Version's weight for ${name}` }),
  ];
}

/** @param {View} view */
export async function showServices({ parts: [service], query }) {
  const [instances, weights] = await Promise.all([
    ask('services/list', { ...pageFields(), service }),
    ask('services/weights', { ...pageFields('weight'), service }),
  ]);
  return [
    heading(service ?? 'Services', { parents: service ? [link('Services', ['services'])] : [] }),
    panel('Instances', pagedTable(instances, {
      label: 'instances',
      columns: [
        ['Instance', one => link(one.name, ['services', one.service], { q: one.name }), 'name'],
        ['Service', one => serviceLink(one.service)],
        ['State', one => badge(one.state, one.getsRequests ? 'good' : 'warn')],
        ['Zone', one => one.zone || '–'],
        ['Version', one => one.ofVersion?.name ?? '–'],
        ['Weight', one => [number(one.weight), more(one.share)], 'name'],
        ...actionColumn(instances.rows, one => one.mayChange, actionsOf),
      ],
      keyOf: one => `${one.service}/${one.name}`,
      ifEmpty: ['Instances appear here while an application with the package ', code('Sampan.Services'), ' runs.'],
    })),
    Boolean(weights.total || query.weightq) && section('Weights that were set', pagedTable(weights, {
      label: 'weights',
      prefix: 'weight',
      columns: [
        ['For', one => `${one.kind} ${one.name}`],
        ['Service', one => serviceLink(one.service)],
        ['Weight', one => one.weight],
        ...actionColumn(weights.rows, one => one.mayChange,
          one => button('Change', () => changeWeight(one), { label: `Change the weight of ${one.name}` })),
      ],
      keyOf: one => `${one.service} ${one.kind} ${one.name}`,
      ifEmpty: 'No weight is set.',
    })),
  ];
}

export async function showTenants() {
  const answer = await ask('tenants/list', pageFields());
  return [
    heading('Tenants'),
    panel('Tenants',
      pagedTable(answer, {
        label: 'tenants',
        columns: [
          ['Tenant or shard', one => one.isTenant ? link(one.name, ['sagas'], { tenant: one.name }) : one.name || 'none'],
          ['Map', one => link(one.map, ['configuration', one.document])],
          ['Server', one => one.server],
          ['State', one => [one.name ? badge(one.state, one.level) : one.state, more(one.detail)], 'wide'],
        ],
        keyOf: one => `${one.map}/${one.name}`,
        ifEmpty: ['Tenants appear here when a shard map of the package ', code('Sampan.Npgsql'), ' has some.'],
      }),
      answer.rows.length > 0 && note(
        !answer.hasMoves && 'You may not read the records of moves, so a move can be missing. ',
        'The members connect to no database. To compare a map with its servers, run ',
        code('sampan shards check'), '.')),
  ];
}
