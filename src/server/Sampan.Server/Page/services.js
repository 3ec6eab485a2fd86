// Shows the instances of services and the tenants. It disables instances, and changes their weights.

import {
  badge, button, buttons, code, field, heading, link, more, pagedTable, pageFields, panel, section, table,
} from './parts.js';
import { ask, change, confirm } from './requests.js';
import { number } from './text.js';

const serviceLink = service => link(service, ['services', service]);

// The subject has an instance or a version.
const changeWeight = (service, subject, weight) => confirm({
  title: `Weight of ${subject.version ? `version ${subject.version} of ${service}` : subject.instance}`,
  text: 'Instances get requests in proportion to their weights. The usual weight is 100, and with 0 an instance gets '
    + 'none. An empty field removes the weight that was set.',
  fields: field('Weight', 'weight', `${weight}`, { inputmode: 'numeric' }),
  verb: 'Set the weight',
  run: values => change('services/weight', { ...values, ...subject, service }),
});

const toggle = ({ service, name, isDisabled, share }) => confirm({
  title: `${isDisabled ? 'Enable' : 'Disable'} ${name} of ${service}?`,
  text: isDisabled
    ? 'Callers send requests to it again.'
    : ['It keeps running, but callers send it no new requests until you enable it.',
      share === 1 && ' It is the only instance that gets requests now.'],
  verb: isDisabled ? 'Enable' : 'Disable',
  isDangerous: !isDisabled,
  run: () => change(isDisabled ? 'services/enable' : 'services/disable', { service, instance: name }),
});

function actionsOf(one) {
  const { service, name, version, weight } = one;
  const verb = one.isDisabled ? 'Enable' : 'Disable';
  return buttons(
    button(verb, () => toggle(one), { label: `${verb} ${name}` }),
    button('Weight', () => changeWeight(service, { instance: name }, weight), { label: `Weight of ${name}` }),
    version && button('Version\'s weight', () => changeWeight(service, { version }, weight),
      { label: `Version's weight for ${name}` }));
}

export async function showServices([service]) {
  const answer = await ask('services/list', { ...pageFields(), service });
  return [
    heading(service ?? 'Services', { parents: service ? [link('Services', ['services'])] : [] }),
    panel('Instances', pagedTable(answer, {
      label: 'instances',
      columns: [
        ['Instance', one => link(one.name, ['services', one.service], { q: one.name }), 'name'],
        ['Service', one => serviceLink(one.service)],
        ['State', one => badge(one.state, one.state === 'ready' ? 'good' : 'warn')],
        ['Zone', one => one.zone || '–'],
        ['Version', one => one.version || '–'],
        ['Weight', one => [number(one.weight), more(`${number(100 * one.share, 1)} % of requests`)], 'name'],
        ['Actions', actionsOf],
      ],
      keyOf: one => `${one.service}/${one.name}`,
      ifEmpty: ['Instances appear here while an application with the package ', code('Sampan.Services'), ' runs.'],
    })),
    answer.weights.length > 0 && section('Weights that were set', table([
      ['For', one => `${one.kind} ${one.name}`],
      ['Service', one => serviceLink(one.service)],
      ['Weight', one => number(one.weight)],
      ['Actions', one => button('Change', () => changeWeight(one.service, { [one.kind]: one.name }, one.weight),
        { label: `Change the weight of ${one.name}` })],
    ], answer.weights, one => `${one.service} ${one.kind} ${one.name}`)),
  ];
}

export async function showTenants() {
  return [
    heading('Tenants'),
    panel('Tenants', pagedTable(await ask('tenants/list', pageFields()), {
      label: 'tenants',
      columns: [
        ['Tenant', one => one.name ? link(one.name, ['sagas'], { tenant: one.name }) : '–'],
        ['Map', one => link(one.map, ['configuration', one.document])],
        ['Server', one => one.server],
        ['State', one => one.name ? badge(one.state, one.state === 'active' ? 'good' : 'warn') : one.state],
      ],
      keyOf: one => `${one.map}/${one.name}`,
      ifEmpty: ['Tenants appear here when a shard map of the package ', code('Sampan.Npgsql'), ' has some.'],
    })),
  ];
}
