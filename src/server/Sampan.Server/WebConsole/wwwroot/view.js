// One visit of an address by one user. Everything that the visit has read ends with it.

import { readAddress } from './address.js';
import { kindOf } from './errors.js';
import { Reading } from './reading.js';

export class View {
  /** The path after the section. */
  parts = readAddress().parts.slice(1);
  query = readAddress().query;

  /** @type {Map<string, { value: any, readAt: number, version: string }>} */
  #kept = new Map();

  /** @type {Set<string>} */
  #denied = new Set();

  /** @type {Map<string, Reading<any>>} */
  #beside = new Map();

  /**
   * Reads something once, such as the result of a search. It is read again for another version, and after `forget`.
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} read
   * @returns {Promise<{ value: T, readAt: number }>}
   */
  async keep(name, read, version = '') {
    const all = this.#kept;
    let kept = all.get(name);
    if (kept?.version !== version) {
      kept = { readAt: Date.now(), value: await read(), version };
      all.set(name, kept);
    }

    return kept;
  }

  /**
   * Reads a part that the user may lack the permission for. The member logs each refusal, so it is not asked again.
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} read
   * @returns {Promise<T | null>} Null after a refusal.
   */
  async unlessDenied(name, read) {
    try {
      return this.#denied.has(name) ? null : await read();
    } catch (error) {
      if (kindOf(error) !== 'denied') {
        throw error;
      }

      this.#denied.add(name);
      return null;
    }
  }

  /**
   * Reads something without waiting for it, for a view that must work while the cluster is unavailable.
   * @template T
   * @param {string} name
   * @param {() => Promise<T>} read
   * @returns {Reading<T>}
   */
  beside(name, read) {
    const reading = this.#beside.get(name) ?? new Reading(read, { onResult: () => dispatchEvent(new Event('state')) });
    this.#beside.set(name, reading);
    return reading.poll();
  }

  /** Drops what `keep` has read. */
  forget() {
    this.#kept = new Map();
  }
}
