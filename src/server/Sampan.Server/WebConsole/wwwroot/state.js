// What is shown beside every view: the cluster's state, alarms and moves. They belong to one user and one root.

import { readRoot } from './address.js';
import { readState } from './connection.js';
import { explain } from './errors.js';
import { Reading } from './reading.js';
import { askBeside } from './requests.js';
import { session } from './session.js';
import { clock } from './times.js';

// With the ticks of the page, that is one request in each second.
const pauseMs = 750;

/** @type {string[]} */
let memberUrls = [];

/**
 * @typedef {object} Readings
 * @property {string} viewer
 * @property {Reading<ClusterState>} cluster
 * @property {Reading<Views['alarms/list']>} alarms
 * @property {Reading<Views['tenants/interrupted']>} moves
 */

/** @type {Readings | null} */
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
      cluster: new Reading(readCluster, { pauseMs, isUrgent: true, onResult }),
      alarms: new Reading(() => askBeside('alarms/list'), { onResult }),
      moves: new Reading(() => askBeside('tenants/interrupted'), { pauseMs, onResult }),
    };
  }

  return current;
}

/** Returns the state of the cluster; undefined unless a member has just stated it. */
export function findState() {
  const { cluster } = readings();
  return cluster.isOutdated ? undefined : cluster.value;
}

/** Returns what the member has just stated about interrupted moves of shards, if there are any. */
export function findInterruptedMoves() {
  const { moves } = readings();
  return moves.isOutdated ? undefined : moves.value?.problem;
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
