// Creates elements, and updates the page in place. All text from the cluster is set as text, never as HTML.

const svgNames = new Set(['svg', 'polyline', 'polygon', 'rect', 'title']);

export const find = id => document.getElementById(id);

// Any client can write a text, so it must not change the direction of the texts around it.
const clean = text => `${text}`.replace(/[\p{Bidi_Control}\p{Cs}]/gu, '\ufffd').replace(/[^\P{Cc}\n\t]/gu, ' ');

// Nested lists are flattened, and null, undefined and false are left out.
const nodesOf = children => children.flat(Infinity).filter(one => one !== null && one !== undefined && one !== false)
  .map(one => one instanceof Node ? one : document.createTextNode(clean(one)));

// Creates an element. Attributes that begin with "on" are handlers, and those that are null or false are left out.
export function h(name, attributes = {}, ...children) {
  const created = svgNames.has(name)
    ? document.createElementNS('http://www.w3.org/2000/svg', name)
    : document.createElement(name);
  created.handlers = {};
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith('on')) {
      created[key] = value;
      created.handlers[key] = value;
    } else if (value !== null && value !== undefined && value !== false) {
      created.setAttribute(key, value === true ? '' : value);
    }
  }

  created.append(...nodesOf(children));
  return created;
}

const keyOf = node => `${node.nodeName} ${node.dataset?.key ?? ''}`;

// Gives an element new children. Nodes of the same kind and data-key stay, and with them the focus, a selection, and
// what the user has typed.
export function update(parent, ...children) {
  const wanted = nodesOf(children);
  const unused = Map.groupBy([...parent.childNodes], keyOf);
  const kept = wanted.map(node => unused.get(keyOf(node))?.shift());
  [...unused.values()].flat().forEach(node => node.remove());
  wanted.forEach((node, at) => {
    const shown = kept[at] ?? node;
    if (parent.childNodes[at] !== shown) {
      parent.insertBefore(shown, parent.childNodes[at] ?? null);
    }

    if (kept[at]) {
      copy(node, shown);
    }
  });
}

function copy(source, target) {
  if (source.nodeType === Node.TEXT_NODE) {
    if (target.data !== source.data) {
      target.data = source.data;
    }

    return;
  }

  // A field gets a new value only if the view has changed it, for example after the Back button.
  const hasNewValue = source.matches('input, select') && source.dataset.value !== target.dataset.value;
  const { value } = source;
  for (const name of new Set([...source.getAttributeNames(), ...target.getAttributeNames()])) {
    if (name === 'open') {
      continue;
    }

    if (!source.hasAttribute(name)) {
      target.removeAttribute(name);
    } else if (target.getAttribute(name) !== source.getAttribute(name)) {
      target.setAttribute(name, source.getAttribute(name));
    }
  }

  Object.keys({ ...target.handlers, ...source.handlers }).forEach(name => {
    target[name] = source.handlers[name] ?? null;
  });
  target.handlers = source.handlers;
  update(target, ...source.childNodes);
  if (hasNewValue && target !== document.activeElement) {
    target.value = value;
  }
}
