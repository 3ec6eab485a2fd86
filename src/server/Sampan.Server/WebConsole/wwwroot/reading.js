// Something that the console reads again and again. It knows whether its value is still current.

import { isRefusal } from './errors.js';

// A slow reading is repeated less often, so that it takes at most a fifth of the member's time.
const restFactor = 4;
const restMaxMs = 15_000;
const lateMs = 3000;

/** @template T */
export class Reading {
  /** The latest result; undefined before the first one, and after a refusal. @type {T | undefined} */
  value;

  /** Why the latest request has failed; null if it has not. @type {unknown} */
  error = null;

  /** When the request for the value was sent. */
  readAt = 0;

  #read;
  #options;
  #latestRequestNumber = 0;
  #isPending = false;
  #startedAt = 0;
  #dueAt = 0;

  /**
   * @param {() => Promise<T>} read
   * @param {{ pauseMs?: number, isUrgent?: boolean, onResult?: () => void }} options
   */
  constructor(read, { pauseMs = 2000, isUrgent = false, onResult = () => {} } = {}) {
    this.#read = read;
    this.#options = { pauseMs, isUrgent, onResult };
  }

  /** Whether there is a value that should have been replaced by now. */
  get isOutdated() {
    return this.value !== undefined && (this.error !== null || Date.now() > this.#dueAt + lateMs);
  }

  /** How long the latest request has been without an answer; 0 if it has one. */
  get waitedMs() {
    return this.#isPending ? Date.now() - this.#startedAt : 0;
  }

  /** Reads again if that is due. */
  poll() {
    if (!this.#isPending && Date.now() >= this.#dueAt) {
      this.refresh();
    }

    return this;
  }

  /** Reads again now. The answers to earlier requests are dropped. */
  async refresh() {
    const requestNumber = ++this.#latestRequestNumber;
    const startedAt = Date.now();
    this.#isPending = true;
    this.#startedAt = startedAt;
    const [result] = await Promise.allSettled([this.#read()]);
    if (requestNumber !== this.#latestRequestNumber) {
      return;
    }

    this.#isPending = false;
    this.#dueAt = Date.now() + this.#options.pauseMs;
    if (result.status === 'fulfilled') {
      this.#accept(result.value, startedAt);
    } else {
      this.#fail(result.reason);
    }

    this.#options.onResult();
  }

  /**
   * @param {T} value
   * @param {number} startedAt
   */
  #accept(value, startedAt) {
    this.value = value;
    this.error = null;
    this.readAt = startedAt;
    if (!this.#options.isUrgent) {
      this.#dueAt = Math.max(this.#dueAt, Date.now() + Math.min(restMaxMs, restFactor * (Date.now() - startedAt)));
    }
  }

  /** @param {unknown} error */
  #fail(error) {
    this.error = error;
    if (isRefusal(error)) {
      this.value = undefined;
      this.#dueAt = Infinity;
    }
  }
}
