// Numbers and names as text.

const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** @param {number} value */
export const number = (value, digits = 0) => value.toLocaleString('en', { maximumFractionDigits: digits });

/** @param {number} value */
export const rate = value => number(value, value < 10 ? 1 : 0);

/** @param {string | undefined} text A number with 64 bits. */
export const counted = text => BigInt(text ?? 0).toLocaleString('en');

/** @param {string} text */
export const hexId = text => BigInt.asUintN(64, BigInt(text)).toString(16);

/** @param {string[]} names */
export const list = names => new Intl.ListFormat('en').format(names);

/** @type {(count: number, noun: string) => string} */
export const plural = (count, noun) => `${number(count)} ${noun}${count === 1 ? '' : 's'}`;

/** @param {number} value */
export function size(value) {
  const unit = Math.min(byteUnits.length - 1, Math.floor(Math.log2(Math.max(value, 1)) / 10));
  const scaled = value / 1024 ** unit;
  return `${number(scaled, unit > 0 && scaled < 100 ? 1 : 0)} ${byteUnits[unit]}`;
}

/** @param {number} value */
export function seconds(value) {
  if (value < 1) {
    return `${number(value * 1000, value < 0.01 ? 1 : 0)} ms`;
  }

  if (value < 120) {
    return `${number(value, value < 10 ? 1 : 0)} s`;
  }

  if (value < 7200) {
    return `${Math.floor(value / 60)} min`;
  }

  return value < 172_800 ? `${Math.floor(value / 3600)} h` : `${number(Math.floor(value / 86_400))} days`;
}

/**
 * Names the characters that a reader would not see, or that would change the direction of the text around them.
 * @param {string} text
 */
export const visible = text => text.replaceAll('\r\n', '\n').replace(
  /[\p{Bidi_Control}\p{Cs}\u200b\ufeff]|[^\P{Cc}\n\t]/gu,
  found => `⟨U+${found.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}⟩`);

/**
 * Returns the parts in which two long texts differ, with a few equal characters around them.
 * @param {string} before
 * @param {string} after
 */
export function excerpts(before, after) {
  const context = 40;
  const one = [...before];
  const other = [...after];
  const shorter = Math.min(one.length, other.length);
  let equalAtStart = 0;
  while (equalAtStart < shorter && one[equalAtStart] === other[equalAtStart]) {
    equalAtStart++;
  }

  let equalAtEnd = 0;
  while (equalAtEnd < shorter - equalAtStart && one.at(-1 - equalAtEnd) === other.at(-1 - equalAtEnd)) {
    equalAtEnd++;
  }

  const omittedAtStart = Math.max(0, equalAtStart - context);
  const omittedAtEnd = Math.max(0, equalAtEnd - context);

  /** @param {number} count */
  const mark = count => count > 0 ? `⟨${plural(count, 'equal character')}⟩` : '';

  /** @param {string[]} all */
  const cut = all =>
    mark(omittedAtStart) + all.slice(omittedAtStart, all.length - omittedAtEnd).join('') + mark(omittedAtEnd);
  return { before: cut(one), after: cut(other) };
}

/**
 * Inserts line ends into an object or an array. Numbers keep all their digits, which JSON.parse would round.
 * @param {string} text
 * @returns {string | null} Null for any other text.
 */
export function formatJson(text) {
  try {
    if (typeof JSON.parse(text) !== 'object' || text.trim() === 'null') {
      return null;
    }
  } catch {
    return null;
  }

  let depth = 0;

  /** @param {number} change */
  const newLine = change => {
    depth += change;
    return `\n${'  '.repeat(Math.min(depth, 32))}`;
  };
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[{\]},:]|\s+/g, token => {
    switch (token) {
      case ':':
        return ': ';
      case ',':
        return `,${newLine(0)}`;
      case '[':
      case '{':
        return token + newLine(1);
      case ']':
      case '}':
        return newLine(-1) + token;
      default:
        return token.startsWith('"') ? token : token.replace(/\s/g, '');
    }
  });
}
