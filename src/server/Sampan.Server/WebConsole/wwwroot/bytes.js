// Converts keys and values, which are any bytes, to text and back.

const encoder = new TextEncoder();

/** @param {string} text */
export const encode = text => encoder.encode(text);

/** @param {string | undefined} text */
export const fromBase64 = text => Uint8Array.fromBase64(text ?? '');

/**
 * Returns the text of bytes; null if they are not UTF-8.
 * @param {Uint8Array} bytes
 * @param {boolean} isCut Whether the bytes can end within a character.
 */
export function decode(bytes, isCut = false) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });
  } catch {
    return null;
  }
}

/** @param {Uint8Array} bytes */
const escapeBytes = bytes => bytes.toHex().replace(/../g, '\\x$&');

/**
 * Returns the characters of bytes, with \xNN for each byte that belongs to none, and \\ for a backslash.
 * @param {Uint8Array} bytes
 */
export function escapeInvalid(bytes) {
  let text = '';
  for (let at = 0; at < bytes.length;) {
    // The first byte of a character begins with a one for each of its bytes.
    const length = Math.min(4, Math.max(1, Math.clz32(~(bytes[at] << 24))));
    const character = bytes[at] < 0x80 ? String.fromCharCode(bytes[at]) : decode(bytes.subarray(at, at + length));
    text += character?.replace('\\', '\\\\') ?? escapeBytes(bytes.subarray(at, at + 1));
    at += character === null ? 1 : length;
  }

  return text;
}

/**
 * Returns a key as one line in which each byte is visible. `keyOf` reads it again.
 * @param {Uint8Array} key
 */
export const nameOf = key =>
  escapeInvalid(key).replace(/[\p{C}\p{Zl}\p{Zp}]|^\s|\s$/gu, found => escapeBytes(encode(found)));

/** @param {string} name */
export function keyOf(name) {
  const parts = name.split(/(\\x[0-9a-fA-F]{2}|\\\\)/).map((part, at) => {
    if (at % 2 === 0) {
      return encode(part);
    }

    return part === '\\\\' ? encode('\\') : Uint8Array.fromHex(part.slice(2));
  });
  return Uint8Array.from(parts.flatMap(part => [...part]));
}

/**
 * Returns the first key after all keys with this prefix; no bytes if there is none.
 * @param {Uint8Array} prefix
 */
export function endOf(prefix) {
  const last = prefix.findLastIndex(one => one < 0xff);
  return last < 0 ? new Uint8Array() : Uint8Array.of(...prefix.subarray(0, last), prefix[last] + 1);
}

/** @param {Uint8Array} bytes */
export function formatHex(bytes) {
  const width = 16;
  const lines = [];
  for (let at = 0; at < bytes.length; at += width) {
    const part = bytes.subarray(at, at + width);
    const digits = part.toHex().replace(/../g, '$& ').padEnd(3 * width);
    const text = String.fromCharCode(...part).replace(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${digits} ${text}`);
  }

  return lines.join('\n');
}
