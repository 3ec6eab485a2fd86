// What is shown beside every view: the state of the cluster, and the alarms. Both belong to one user and one root.

import { readRoot } from './address.js';
import { readState } from './connection.js';
import { explain } from './errors.js';
import { Reading } from './reading.js';
import { ask } from './requests.js';
import { session } from './session.js';
import { clock } from './times.js';

/** @type {string[]} */
let memberUrls = [];

/** @type {{ viewer: string, cluster: Reading<ClusterState>, alarms: Reading<Views['alarms/list']> } | null} */
let current = null;

async function readCluster() {
  const state = await readState(memberUrls);
  memberUrls = state.members.flatMap(member => member.urls);
  return state;
}

/** Returns the readings of the present user and root. */
export function readings() {
  const viewer = JSON.stringify([session.token, readRoot()]);
  if (current?.viewer !== viewer) {
    const onResult = () => dispatchEvent(new Event('state'));
    current = {
      viewer,
      cluster: new Reading(readCluster, { pauseMs: 1000, isUrgent: true, onResult }),
      alarms: new Reading(() => ask('alarms/list'), { onResult }),
    };
  }

  return current;
}

/** Returns the state of the cluster; undefined unless a member has just stated it. */
export function findState() {
  const { cluster } = readings();
  return cluster.isOutdated ? undefined : cluster.value;
}

/** Says why there is no current state; null while the first one is still being read. */
export function explainMissingState() {
  const { cluster } = readings();
  if (cluster.value) {
    return `No member has answered since ${clock(cluster.readAt)}. Check the network between this computer and the `
      + 'cluster, and then whether the members run.';
  }

  return cluster.error === null ? null : explain(cluster.error);
}
