// Shows the use of quotas, and who holds locks.

import { pagedTable, pageFields } from './pager.js';
import { code, empty, facts, heading, link, section } from './parts.js';
import { ask } from './requests.js';
import { number } from './text.js';

/** @import { View } from './view.js' */

/** @param {View} view */
export async function showLimits(view) {
  const [quota] = view.parts;
  if (quota) {
    return showQuota(quota);
  }

  // A user can have the permission for only one of the two lists.
  const [quotas, locks] = await Promise.all([
    view.unlessDenied('quotas', showQuotas), view.unlessDenied('locks', showLocks)]);
  const denied = () => empty('You lack the permission to see these.');
  return [heading('Limits and locks'), section('Quotas', quotas ?? denied()), section('Locks', locks ?? denied())];
}

const showQuotas = async () => pagedTable(await ask('quotas/list', pageFields()), {
  label: 'quotas',
  columns: [
    ['Quota', one => link(one.name, ['limits', one.name])],
    ['Rule', one => one.rules],
    ['Use', one => one.use, 'wide'],
    ['Partitions with permits', one => `${number(one.partitions)}${one.hasMore ? ' and more' : ''}`, 'end'],
  ],
  keyOf: one => one.name,
  ifEmpty: ['Quotas appear here when an application uses the package ', code('Sampan.RateLimiting'), '.'],
});

const showLocks = async () => pagedTable(await ask('locks/list', pageFields('lock')), {
  label: 'locks',
  prefix: 'lock',
  columns: [
    ['Lock', one => link(one.name, ['limits'], { lockq: one.name })],
    ['Holder', one => one.holder],
    ['Fencing token', one => one.token],
    ['Waiting', one => one.waiting || '–', 'wide'],
  ],
  keyOf: one => one.name,
  ifEmpty: ['Locks appear here while an application holds one with the package ', code('Sampan.Locks'), '.'],
});

/** @param {string} name */
async function showQuota(name) {
  const quota = await ask('quotas/show', { ...pageFields(), name });
  return [
    heading(quota.name, { parents: [link('Limits and locks', ['limits'])] }),
    section('Details', facts([
      ['Rule', quota.rules],
      ['Use', quota.use],
      ['Further partitions', quota.hasMore && code(`sampan quotas list ${quota.name}`)],
    ])),
    section('Partitions', pagedTable(quota.busiest, {
      label: 'partitions',
      columns: [['Partition', one => one.name], ['Used', one => number(one.used), 'end']],
      keyOf: one => one.name,
      ifEmpty: 'No user, tenant or address has permits of its own now.',
    })),
  ];
}
