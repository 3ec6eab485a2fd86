// Shows any bytes as text, JSON or hex, with their size. The user can read or download all of them.

import { decode, encode, escapeInvalid, formatHex, fromBase64, nameOf } from './bytes.js';
import { h, update } from './elements.js';
import { explain } from './errors.js';
import { badge, button, code } from './parts.js';
import { formatJson, number, plural } from './text.js';

/** @typedef {Uint8Array<ArrayBuffer>} Raw */
/** @typedef {(from: number) => Promise<string>} ReadPart Returns some of the bytes from a position on, as Base64. */

const firstBytesMax = 16 * 1024;
const inlineLengthMax = 120;

/** @param {Raw} bytes */
const hashOf = bytes => bytes.reduce((hash, byte) => Math.imul(hash ^ byte, 16_777_619), 0x811c9dc5);

/**
 * Returns the text of bytes in each format that they have. The first format fits best.
 * @param {Raw} bytes
 * @param {boolean} isCut
 * @returns {[name: string, textOf: () => string][]}
 */
export function formatsOf(bytes, isCut) {
  const text = decode(bytes, isCut);
  const json = text === null || isCut ? null : formatJson(text);

  /** @type {[string, () => string][]} */
  const formats = [['Text', () => text ?? escapeInvalid(bytes)], ['Hex', () => formatHex(bytes)]];
  if (json !== null) {
    return [['JSON', () => json], ...formats];
  }

  return text === null || /[\x00-\x08\x0e-\x1a]/.test(text) ? formats.reverse() : formats;
}

class Viewer {
  #bytes;
  #size;
  #label;
  #readPart;
  #isWhole;
  #format = '';
  #message = '';

  /**
   * @param {Raw} bytes The first bytes.
   * @param {number} size
   * @param {string} label
   * @param {ReadPart} [readPart]
   */
  constructor(bytes, size, label, readPart) {
    this.#bytes = bytes;
    this.#size = size;
    this.#label = label;
    this.#readPart = readPart;
    this.#isWhole = size === bytes.length && size <= firstBytesMax;
    this.element = h('div', { class: 'viewer', 'data-own': true, 'data-key': `${label} ${size} ${hashOf(bytes)}` });
    this.#draw();
  }

  #draw() {
    const shown = this.#isWhole ? this.#bytes : this.#bytes.subarray(0, firstBytesMax);
    const formats = formatsOf(shown, !this.#isWhole);
    const [format, textOf] = formats.find(([name]) => name === this.#format) ?? formats[0];

    /** @param {string} name */
    const choose = name => {
      this.#format = name;
      this.#draw();
    };
    update(this.element,
      h('pre', { tabindex: 0, role: 'group', 'aria-label': this.#label }, textOf(), !this.#isWhole && ' …'),
      h('p', { class: 'note' },
        !this.#isWhole && `The first ${number(shown.length)} of `,
        plural(this.#size, 'byte'),
        formats.map(([name]) => h('button', {
          type: 'button', 'aria-pressed': `${name === format}`, 'data-key': name, onclick: () => choose(name),
        }, name)),
        !this.#isWhole && button('Show all', () => this.#withAllBytes(() => {
          this.#isWhole = true;
        })),
        button('Download', () => this.#withAllBytes(() => this.#download())),
        h('span', { role: 'status' }, this.#message)));
  }

  /** @param {() => void} use */
  async #withAllBytes(use) {
    this.#message = 'Loading …';
    this.#draw();
    try {
      this.#bytes = await this.#readAll();
      this.#message = '';
      use();
    } catch (error) {
      this.#message = explain(error);
    }

    this.#draw();
  }

  async #readAll() {
    const all = new Uint8Array(this.#size);
    all.set(this.#bytes);
    for (let length = this.#bytes.length; length < this.#size;) {
      const part = fromBase64(await this.#readPart?.(length));
      if (part.length === 0) {
        throw new Error(`Only ${number(length)} bytes can be read.`);
      }

      all.set(part, length);
      length += part.length;
    }

    return all;
  }

  #download() {
    const href = URL.createObjectURL(new Blob([this.#bytes], { type: 'application/octet-stream' }));
    h('a', { href, download: `${this.#label.toLowerCase().replace(/[^a-z0-9]+/g, '-')}.bin` }).click();
    URL.revokeObjectURL(href);
  }
}

/**
 * Shows a value that has room of its own.
 * @param {Bytes | null} value
 * @param {string} label
 * @param {ReadPart} [readPart]
 */
export function viewer(value, label, readPart) {
  if (value === null || value.size === 0) {
    return badge(value === null ? 'null' : 'empty');
  }

  return new Viewer(fromBase64(value.base64), value.size, label, readPart).element;
}

/**
 * Shows a value that is usually short, such as a key or a header.
 * @param {Bytes | null} value
 * @param {string} label
 * @param {ReadPart} [readPart]
 */
export function inlineViewer(value, label, readPart) {
  const isShort = value !== null && value.size > 0 && value.size <= inlineLengthMax;
  return isShort ? code(nameOf(fromBase64(value.base64))) : viewer(value, label, readPart);
}

/**
 * Shows a text that has room of its own.
 * @param {string} text
 * @param {string} label
 */
export function textViewer(text, label) {
  const bytes = encode(text);
  return bytes.length === 0 ? badge('empty') : new Viewer(bytes, bytes.length, label).element;
}

/** @param {string} text */
export const isShort = text => text.length <= inlineLengthMax;
