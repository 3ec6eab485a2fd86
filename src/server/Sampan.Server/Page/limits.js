// Shows the use of quotas, and who holds locks.

import { code, empty, facts, heading, link, pagedTable, pageFields, section } from './parts.js';
import { ask } from './requests.js';
import { number } from './text.js';

// The view has only the partitions in the etcd keys.
const atLeast = (count, hasMore) => hasMore ? `${number(count)} and more` : number(count);
const useOf = ({ used, demand, hasMore }) =>
  demand === null ? atLeast(used, hasMore) : `${number(demand)} requested per second`;

// A user can have the permission for only one of the two lists.
const ifAllowed = (view, prefix, show) => ask(view, pageFields(prefix))
  .then(show, error => error.isDenied ? empty('You lack the permission to see these.') : Promise.reject(error));

export async function showLimits([quota]) {
  if (quota) {
    return showQuota(quota);
  }

  const [quotas, locks] = await Promise.all([
    ifAllowed('quotas/list', '', answer => pagedTable(answer, {
      label: 'quotas',
      columns: [
        ['Quota', one => link(one.name, ['limits', one.name])], ['Rule', one => one.rules],
        ['Used', useOf, 'end'], ['Partitions', one => atLeast(one.partitions, one.hasMore), 'end'],
      ],
      keyOf: one => one.name,
      ifEmpty: ['Quotas appear here when an application uses the package ', code('Sampan.RateLimiting'), '.'],
    })),
    ifAllowed('locks/list', 'lock', answer => pagedTable(answer, {
      label: 'locks',
      prefix: 'lock',
      columns: [
        ['Lock', one => link(one.name, ['limits'], { lockq: one.name })], ['Holder', one => one.holder],
        ['Fencing token', one => one.token], ['Waiting', one => one.waiting || '–', 'wide'],
      ],
      keyOf: one => one.name,
      ifEmpty: ['Locks appear here while an application holds one with the package ', code('Sampan.Locks'), '.'],
    })),
  ]);
  return [heading('Limits and locks'), section('Quotas', quotas), section('Locks', locks)];
}

async function showQuota(name) {
  const quota = await ask('quotas/show', { ...pageFields(), name });
  const more = quota.hasMore ? [['Further partitions', code(`sampan quotas list ${quota.name}`)]] : [];
  return [
    heading(quota.name, { parents: [link('Limits and locks', ['limits'])] }),
    section('Details', facts([['Rule', quota.rules], ['Used', useOf(quota)], ...more])),
    section('Partitions', pagedTable(quota.busiest, {
      label: 'partitions',
      columns: [['Partition', one => one.name], ['Used', one => number(one.used), 'end']],
      keyOf: one => one.name,
      ifEmpty: 'No user, tenant or address has permits of its own now.',
    })),
  ];
}
