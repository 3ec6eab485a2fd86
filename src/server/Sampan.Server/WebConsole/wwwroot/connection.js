// Sends requests to one member, and changes to another member when that one stops answering.

import { RequestError } from './errors.js';
import { session } from './session.js';

// The member ends a request after 30 seconds, and a reading of its state after two.
const requestMs = 40_000;
const stateMs = 20_000;
const headStartMs = 2250;

/** @type {string | null} */
let current = null;

// Ends the requests to the current member when another member takes its place.
let inUse = new AbortController();

/** Returns the URL of the member that gets the requests. */
export const memberUrl = () => current ?? location.origin;

/**
 * @param {string} member
 * @param {string} path
 * @param {AbortSignal[]} signals
 * @param {object} [request]
 */
async function send(member, path, signals, request) {
  // A token that has ended would fail the request for the next one.
  const token = path === '/v3/page/sign-in' ? null : session.token;
  const headers = new Headers(token ? { Authorization: token } : {});
  if (request) {
    headers.set('Content-Type', 'application/json');
  }

  let response;
  let body;
  try {
    response = await fetch(`${member}${path}`, {
      method: request ? 'POST' : 'GET', headers, body: JSON.stringify(request), signal: AbortSignal.any(signals),
    });
    body = await response.text();
  } catch {
    throw new RequestError('noAnswer', `${member} does not answer.`);
  }

  if (!response.ok) {
    throw RequestError.of(response.status, body);
  }

  return JSON.parse(body);
}

/**
 * Calls a method of the JSON API.
 * @template {keyof Calls} Path
 * @param {Path} path
 * @param {object} request
 * @param {AbortSignal[]} signals End the request.
 * @returns {Promise<Calls[Path]>}
 */
export const call = (path, request, ...signals) =>
  send(memberUrl(), `/v3/${path}`, [inUse.signal, AbortSignal.timeout(requestMs), ...signals], request);

/**
 * Reads the state of the cluster. If the current member fails or is slow, the others are asked too, and the first one
 * that answers gets all further requests. The slow request continues, because the network can be its cause.
 * @param {string[]} members The client URLs of all members.
 * @returns {Promise<ClusterState>}
 */
export async function readState(members) {
  const ended = new AbortController();

  /** @param {string} member */
  const ask = async member =>
    ({ member, state: await send(member, '/ui/state', [ended.signal, AbortSignal.timeout(stateMs)]) });
  const preferred = ask(memberUrl());
  const headStart = Promise.withResolvers();
  const timer = setTimeout(headStart.resolve, headStartMs);
  preferred.catch(headStart.resolve);
  const others = new Set([location.origin, ...members]).difference(new Set([memberUrl()]));
  try {
    const first = await Promise.any([preferred, ...[...others].map(one => headStart.promise.then(() => ask(one)))]);
    if (first.member !== memberUrl()) {
      current = first.member;
      inUse.abort();
      inUse = new AbortController();
    }

    return first.state;
  } catch {
    // All have failed, and this is the error of the current member.
    return (await preferred).state;
  } finally {
    clearTimeout(timer);
    ended.abort();
  }
}
