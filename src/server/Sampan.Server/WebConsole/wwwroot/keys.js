// Shows etcd keys, the keys of the key-value store, leases, and the keys that the user may read.

import { addressOf } from './address.js';
import { endOf, fromBase64, keyOf, nameOf } from './bytes.js';
import { readState } from './connection.js';
import { h } from './elements.js';
import { pagedTable, pageFields, pager } from './pager.js';
import { code, empty, facts, field, filters, heading, link, note, panel, section, table, tabs, time } from './parts.js';
import { ask, read } from './requests.js';
import { session } from './session.js';
import { readings } from './state.js';
import { counted, hexId, number, seconds } from './text.js';
import { viewer } from './viewer.js';

/** @import { View } from './view.js' */

/** @typedef {{ keys: StoredKey[], next?: string, count?: string }} KeyPage */

/**
 * @typedef {object} Kind
 * @property {string} title
 * @property {() => Content} ifEmpty
 * @property {(start: Uint8Array, end: Uint8Array) => Promise<KeyPage>} list
 * @property {(key: string) => Promise<StoredKey | undefined>} read
 */

const keysMax = 50;
const leasesMax = 20;
const leaseKeysMax = 10;

// A request would create the key-value store.
async function hasStore() {
  const { cluster } = readings();
  return cluster.value?.hasRegions || (await readState([])).hasRegions;
}

/** @param {Uint8Array} key In etcd's API, one zero byte stands for no limit. */
const limitOf = key => (key.length > 0 ? key : Uint8Array.of(0)).toBase64();

/** @type {Map<string, Kind>} */
const kinds = new Map([
  ['etcd', {
    title: 'etcd keys',
    ifEmpty: () => 'Keys appear here when a client of etcd\'s API writes them.',
    async list(start, end) {
      const { kvs = [], count } = await read(
        'kv/range', { key: limitOf(start), range_end: limitOf(end), limit: keysMax + 1, keys_only: true });
      return { keys: kvs.slice(0, keysMax), next: kvs.at(keysMax)?.key, count };
    },
    read: async key => (await read('kv/range', { key })).kvs?.[0],
  }],
  ['store', {
    title: 'Key-value store',
    ifEmpty: () => ['Keys appear here when an application writes them with the package ', code('Sampan.Client'), '.'],
    async list(start, end) {
      const request = { start: start.toBase64(), end: end.toBase64(), limit: keysMax, keys_only: true };
      const { found = [], next } = await hasStore() ? await read('page/kv/scan', request) : {};
      return { keys: found, next };
    },
    read: async key => await hasStore() ? (await read('page/kv/get', { key })).found : undefined,
  }],
]);

/** @param {string} key */
const textOf = key => nameOf(fromBase64(key));

/** @type {(kind: string, key: string) => HTMLElement} */
const keyLink = (kind, key) => link(code(textOf(key)), ['keys', kind, textOf(key)]);

/** @param {View} view */
export async function showKeys(view) {
  const [path = 'etcd', key] = view.parts;
  const kind = kinds.get(path);
  if (kind && key) {
    return showKey(path, kind, key);
  }

  const titles = new Map([...kinds].map(([name, { title }]) => [name, title])).set('leases', 'Leases');
  if (session.user) {
    titles.set('readable', 'What you may read');
  }

  const current = titles.get(path) ?? 'Leases';
  return [
    heading('Keys'),
    tabs('Kinds of keys', [...titles].map(([name, title]) => [title, addressOf(['keys', name])]), current),
    panel(current, await showTab(view, path)),
  ];
}

/** @type {(view: View, path: string) => Promise<Content>} */
async function showTab(view, path) {
  const kind = kinds.get(path);
  if (!kind) {
    return path === 'readable' ? showReadable() : showLeases();
  }

  const { prefix = '' } = view.query;
  const search = filters('keys', field('Keys that begin with', 'prefix', prefix, { class: 'code' }));
  const list = await view.unlessDenied('keys', () => showList(path, kind, prefix));
  return [
    search,
    list ?? [note(`The user ${session.user} may not read all keys with this prefix.`), await showReadable('may')],
  ];
}

/** @type {(path: string, kind: Kind, prefix: string) => Promise<Content>} */
async function showList(path, kind, prefix) {
  const { page } = pageFields();
  const { keys, next, count } = await kind.list(keyOf(page ?? prefix), endOf(keyOf(prefix)));
  return [
    keys.length === 0 ? empty(prefix ? 'No key begins with that.' : kind.ifEmpty()) : table([
      ['Key', one => keyLink(path, one.key)],
      ['Revision', one => counted(one.mod_revision ?? one.revision), 'end'],
    ], keys, one => one.key),
    count && note(`${counted(count)} ${count === '1' ? 'key' : 'keys'}${page ? ' from here on' : ''}.`),
    pager({ rows: keys, next: next && textOf(next) }, 'keys'),
  ];
}

/** @type {(path: string, kind: Kind, name: string) => Promise<Content>} */
async function showKey(path, kind, name) {
  const found = await kind.read(keyOf(name).toBase64());
  const title = heading(name, { parents: [link(kind.title, ['keys', path])] });
  if (!found) {
    return [title, panel('Value', empty('This key does not exist.'))];
  }

  return [
    title,
    section('Details', facts([
      ['Revision', counted(found.mod_revision ?? found.revision)],
      ['Created at revision', found.create_revision && counted(found.create_revision)],
      ['Writes', found.version && counted(found.version)],
      ['Lease', found.lease && code(hexId(found.lease))],
      ['Expires', found.expires_at_ms && time(Number(found.expires_at_ms))],
    ])),
    section('Value', viewer({ base64: found.value ?? '', size: fromBase64(found.value).length }, 'Value')),
  ];
}

async function showReadable(prefix = '') {
  return pagedTable(await ask('user/ranges', pageFields(prefix)), {
    label: 'permissions',
    prefix,
    columns: [['You may read', ({ start, end, kind }) => {
      if (kind === 'prefix') {
        return ['keys that begin with ', link(code(textOf(start)), ['keys', 'etcd'], { prefix: textOf(start) })];
      }

      return kind === 'key'
        ? ['the key ', keyLink('etcd', start)]
        : ['keys from ', code(textOf(start)), end ? [' up to ', code(textOf(end))] : ' on'];
    }]],
    keyOf: one => one.start,
    ifEmpty: 'None of your roles has a permission to read keys. Only the role root needs none.',
  });
}

async function showLeases() {
  const { leases: all = [] } = await read('lease/leases', {});
  if (all.length === 0) {
    return empty('Leases appear here while clients of etcd\'s API have keys that expire.');
  }

  const skipped = Math.max(0, Math.min(Number(pageFields().page) || 0, all.length - 1));
  const ids = all.map(lease => lease.ID).sort().slice(skipped, skipped + leasesMax);
  const rows = await Promise.all(ids.map(ID => read('lease/timetolive', { ID, keys: true })));
  return [
    table([
      ['Lease', one => code(hexId(one.ID))],
      ['Time left', one => Number(one.TTL) < 0 ? 'ended' : seconds(Number(one.TTL ?? 0))],
      ['Time to live', one => seconds(Number(one.grantedTTL ?? 0))],
      ['Keys', ({ keys = [] }) => [
        keys.slice(0, leaseKeysMax).map(key => h('p', {}, keyLink('etcd', key))),
        keys.length > leaseKeysMax && `and ${number(keys.length - leaseKeysMax)} more`,
      ], 'wide'],
    ], rows, one => one.ID),
    pager({
      rows,
      first: skipped + 1,
      total: all.length,
      previous: `${Math.max(0, skipped - leasesMax)}`,
      next: skipped + leasesMax < all.length ? `${skipped + leasesMax}` : null,
    }, 'leases'),
  ];
}
