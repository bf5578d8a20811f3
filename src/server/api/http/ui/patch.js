/**
 * Updates a part of the page in place, so that focus and scroll positions survive.
 *
 * Listeners are not copied. A patched part handles its events at its root.
 */
import { toNodes } from "./dom.js";

/** @import { Child } from "./dom.js" */

/**
 * Makes the children of `parent` equal to `children`. Elements with `data-key` keep their identity
 * when their order changes.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function patch(parent, ...children) {
  const unused = new Set(parent.childNodes);
  const byIdentity = Map.groupBy(unused, identity);
  const wanted = toNodes(children).map((fresh) => {
    const old = byIdentity.get(identity(fresh))?.shift();
    if (old === undefined) return fresh;
    unused.delete(old);
    update(old, fresh);
    return old;
  });
  for (const old of unused) old.remove();
  arrange(parent, wanted);
}

/** @param {Node} node */
function identity(node) {
  return node instanceof Element ? `${node.nodeName} ${node.getAttribute("data-key") ?? ""}` : "";
}

/**
 * @param {Node} old
 * @param {Node} fresh
 */
function update(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (!(old instanceof Element && fresh instanceof Element)) {
    old.nodeValue = fresh.nodeValue;
    return;
  }
  for (const name of old.getAttributeNames()) {
    if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  patch(old, ...fresh.childNodes);
}

/**
 * Puts the nodes in order. Moving an element would blur it, so the others move around it.
 * @param {Element} parent
 * @param {Node[]} nodes
 */
function arrange(parent, nodes) {
  /** @type {Node | null} */
  let next = null;
  for (const node of nodes.toReversed()) {
    const isInPlace = node.parentNode === parent && node.nextSibling === next;
    if (!isInPlace && !node.contains(document.activeElement)) parent.insertBefore(node, next);
    next = node;
  }
}
