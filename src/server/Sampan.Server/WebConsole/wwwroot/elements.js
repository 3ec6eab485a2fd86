// Creates elements, and updates the page in place. All text from the cluster is set as text, never as HTML.

import { visible } from './text.js';

/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: Event) => void)>} Attributes */

const svgNames = new Set(['svg', 'polyline', 'polygon']);

/** @type {WeakMap<Element, Record<string, Function>>} */
const handlers = new WeakMap();

/** @param {string} id */
export const find = id => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * Flattens nested lists, and leaves out null, undefined and false.
 * @param {Content} content
 * @returns {Node[]}
 */
function nodesOf(content) {
  if (Array.isArray(content)) {
    return content.flatMap(nodesOf);
  }

  if (content === null || content === undefined || content === false) {
    return [];
  }

  return [content instanceof Node ? content : document.createTextNode(visible(`${content}`))];
}

/**
 * Creates an element. Attributes that begin with "on" are handlers, and those that are null or false are left out.
 * @template {keyof HTMLElementTagNameMap | 'svg' | 'polyline' | 'polygon'} Name
 * @param {Name} name
 * @param {Attributes} attributes
 * @param {Content[]} children
 * @returns {Name extends keyof HTMLElementTagNameMap ? HTMLElementTagNameMap[Name] : SVGElement}
 */
export function h(name, attributes = {}, ...children) {
  const created = svgNames.has(name)
    ? document.createElementNS('http://www.w3.org/2000/svg', name)
    : document.createElement(name);

  /** @type {Record<string, Function>} */
  const own = {};
  for (const [key, value] of Object.entries(attributes)) {
    if (typeof value === 'function') {
      own[key] = value;
    } else if (value !== null && value !== undefined && value !== false) {
      created.setAttribute(key, value === true ? '' : `${value}`);
    }
  }

  handlers.set(created, own);
  Object.assign(created, own).append(...nodesOf(children));
  return /** @type {any} */ (created);
}

/** @param {Node} node */
const keyOf = node => `${node.nodeName} ${node instanceof Element ? node.getAttribute('data-key') : ''}`;

/**
 * Gives an element new children. Nodes of the same kind and data-key stay, and with them the focus, a selection, and
 * what the user has typed. An element with data-own also keeps its content, which it changes itself.
 * @param {Element} parent
 * @param {Content[]} children
 */
export function update(parent, ...children) {
  const wanted = nodesOf(children);
  const unused = Map.groupBy([...parent.childNodes], keyOf);
  const kept = wanted.map(node => unused.get(keyOf(node))?.shift());
  [...unused.values()].flat().forEach(node => node.remove());
  for (const [at, node] of wanted.entries()) {
    const shown = kept[at] ?? node;
    if (parent.childNodes[at] !== shown) {
      parent.insertBefore(shown, parent.childNodes[at] ?? null);
    }

    if (shown === node) {
      continue;
    }

    if (node instanceof Element && shown instanceof Element) {
      copy(node, shown);
    } else if (shown.nodeValue !== node.nodeValue) {
      shown.nodeValue = node.nodeValue;
    }
  }
}

/**
 * @param {Element} source
 * @param {Element} target
 */
function copy(source, target) {
  if (target.hasAttribute('data-own')) {
    return;
  }

  // The user opens and closes details.
  const names = new Set([...source.getAttributeNames(), ...target.getAttributeNames()]).difference(new Set(['open']));
  for (const name of names) {
    const value = source.getAttribute(name);
    if (value === null) {
      target.removeAttribute(name);
    } else if (target.getAttribute(name) !== value) {
      target.setAttribute(name, value);
    }
  }

  const next = handlers.get(source) ?? {};
  Object.assign(target, Object.fromEntries(Object.keys(handlers.get(target) ?? {}).map(name => [name, null])), next);
  handlers.set(target, next);
  update(target, [...source.childNodes]);
}

/**
 * Returns the fields of a form.
 * @param {HTMLFormElement} form
 */
export const valuesOf = form => Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, `${value}`]));

/**
 * Returns the handler for the submission of a form.
 * @param {(values: Record<string, string>, form: HTMLFormElement) => void} submit
 * @returns {(event: Event) => void}
 */
export const onSubmit = submit => event => {
  event.preventDefault();
  const form = /** @type {HTMLFormElement} */ (event.target);
  submit(valuesOf(form), form);
};
