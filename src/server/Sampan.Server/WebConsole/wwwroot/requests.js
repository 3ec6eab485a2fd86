// Asks the member for the content of views, and sends changes.

import { readAddress } from './address.js';
import { call } from './connection.js';
import { session } from './session.js';

/** The wrong records that the member has skipped for the current view. @type {Set<string>} */
export const skipped = new Set();

/** Identifies the user and the address. Nothing that was read for one scope is shown in another. */
export const readScope = () => JSON.stringify([session.token, location.hash]);

// A browser has six connections to a member. Waiting reads of earlier views could leave none for the cluster's state.
let ofView = new AbortController();

/** Ends the reads of the view that the user has left. */
export function endReads() {
  ofView.abort();
  ofView = new AbortController();
}

/**
 * Calls a method of the JSON API that reads something for the current view.
 * @template {keyof Calls} Path
 * @param {Path} path
 * @param {object} request
 */
export const read = (path, request) => call(path, request, ofView.signal);

/**
 * @param {string} view
 * @param {Fields} values
 * @param {AbortSignal[]} signals
 */
async function send(view, values, ...signals) {
  const fields = Object.entries({ root: readAddress().query.root, ...values })
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => ({ name, value: `${value}` }));
  return JSON.parse((await call('page/ask', { view, fields }, ...signals)).json);
}

/**
 * Reads a view.
 * @template {keyof Views} View
 * @param {View} view
 * @param {Fields} values
 * @returns {Promise<Views[View]>}
 */
export async function ask(view, values = {}) {
  const scope = readScope();
  const answer = await send(view, values, ofView.signal);
  if (scope === readScope()) {
    answer.wrongRecords?.forEach((/** @type {string} */ warning) => skipped.add(warning));
  }

  return answer;
}

/**
 * Reads something that is shown beside every view.
 * @template {keyof Views} View
 * @param {View} view
 * @returns {Promise<Views[View]>}
 */
export const askBeside = view => send(view, {});

/**
 * Sends a change, and returns its result as a sentence.
 * @param {string} view
 * @param {Fields} values
 * @returns {Promise<string>}
 */
export const change = async (view, values) => (await send(view, values)).done;
