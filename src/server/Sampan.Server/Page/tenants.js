// Shows the tenants of all shard maps. A map is a configuration document.

import { read, readAll, readNames, root, row, rowsMax, showTable } from './records.js';

const mapPrefix = 'shards-';
const releasesMax = 50_000;

export async function showTenants() {
  const maps = await readNames(`${root}config/${mapPrefix}`);
  const tenants = (await Promise.all(maps.map(readTenants))).flat();
  showTable('tenant', tenants.slice(0, rowsMax).map(cells => row(...cells)));
  return tenants.length;
}

async function readTenants(map) {
  const values = await readValues(`${root}config/${mapPrefix}${map}/`);
  if (values === null) {
    return [['–', map, '–', 'This map cannot be read.']];
  }

  // A map with a count has numbered shards instead of tenants.
  const places = `Shards:${map}:Places:`;
  const names = values.has(`Shards:${map}:Count`) ? [] : [...values.keys()].filter(name => name.startsWith(places));
  return names.map(name => name.slice(places.length)).sort().map(tenant => [
    tenant, map, values.get(places + tenant),
    values.get(`ShardMarks:${map}:Suspended:${tenant}`) === 'true' ? 'suspended' : 'active',
  ]);
}

// Returns the values of the main release, or null. A release has either all values, or changes (ReleaseChanges.cs).
async function readValues(document) {
  const readOne = async key => (await read(document + key, { range_end: '' })).items[0]?.value;
  let number = (await readOne('current'))?.release;
  let release = Number.isInteger(number) ? await readOne(`releases/${number}`) : null;
  const first = release?.changes?.first;
  const stored = new Map(
    first ? (await readAll(`${document}releases/`, releasesMax)).map(one => [Number(one.name), one.value]) : []);
  const chain = [];
  while (Number.isInteger(first) && Number.isInteger(release?.changes?.previous) && release.changes.previous < number) {
    chain.push(release.changes);
    number = release.changes.previous;
    release = number < first ? { values: {} } : stored.get(number);
  }

  if (!release?.values) {
    return null;
  }

  const values = new Map(Object.entries(release.values));
  for (const { unset, set } of chain.reverse()) {
    [unset].flat().forEach(name => values.delete(name));
    Object.entries(set ?? {}).forEach(([name, value]) => values.set(name, value));
  }

  return new Map([...values].filter(([, value]) => typeof value === 'string'));
}
