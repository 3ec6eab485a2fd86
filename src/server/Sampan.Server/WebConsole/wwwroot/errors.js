// The failures of requests, and the sentences that explain them.

import { session } from './session.js';

/** @typedef {'needsUser' | 'denied' | 'missing' | 'conflict' | 'noAnswer' | 'invalid'} Kind */

/**
 * The kinds by the status codes of gRPC. After "noAnswer", a change may have taken effect.
 * @type {Record<number, Kind | undefined>}
 */
const kinds = {
  1: 'noAnswer', 2: 'noAnswer', 4: 'noAnswer', 7: 'denied', 10: 'conflict', 12: 'missing', 13: 'noAnswer',
  14: 'noAnswer', 16: 'needsUser',
};

export class RequestError extends Error {
  /**
   * @param {Kind} kind
   * @param {string} message
   */
  constructor(kind, message) {
    super(message);
    this.kind = kind;
  }

  /**
   * Reads a response with an error. The member refuses unknown pages with plain text, and a proxy can send anything.
   * @param {number} status
   * @param {string} body
   */
  static of(status, body) {
    let error;
    try {
      error = JSON.parse(body);
    } catch {
      const advice = body.includes('--cors') ? ' Or open the console at a client URL of a member.' : '';
      return status >= 500
        ? new RequestError('noAnswer', `The server has answered with status ${status}.`)
        : new RequestError('invalid', body.trim().slice(0, 500) + advice);
    }

    // etcd's API reports a missing user as an invalid argument.
    const kind = /user name is empty/.test(error.message) ? 'needsUser' : kinds[error.code] ?? 'invalid';
    return new RequestError(kind, error.message);
  }
}

/** @param {unknown} error */
export const kindOf = error => error instanceof RequestError ? error.kind : null;

/**
 * Whether the same user would get the same error again. The member logs each refusal.
 * @param {unknown} error
 */
export const isRefusal = error => ['needsUser', 'denied', 'missing'].includes(`${kindOf(error)}`);

/** @param {unknown} error */
export function explain(error) {
  const message = error instanceof Error ? error.message : `${error}`;
  if (kindOf(error) === 'needsUser') {
    return session.user ? 'Your sign-in has ended. Sign in again.' : 'This cluster shows its data only to its users.';
  }

  return /permission denied/.test(message) ? `The user ${session.user} lacks a permission for this.` : message;
}
