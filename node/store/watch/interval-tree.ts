/** Finds the ranges that contain a key in logarithmic time. It is a treap whose nodes know their subtree's highest end. */

type Node<T> = {
  readonly from: string;
  readonly to: string;
  readonly values: Set<T>;
  readonly priority: number;
  highestTo: string;
  left: Tree<T>;
  right: Tree<T>;
};

type Tree<T> = Node<T> | null;

export class IntervalTree<T> {
  #root: Tree<T> = null;
  /** The state of a Lehmer generator. The priorities only need to be unrelated to the order of the keys. */
  #priority = 1;

  add(from: string, to: string, value: T): void {
    const known = this.#find(from, to);
    if (known !== null) return void known.values.add(value);
    this.#priority = (this.#priority * 48_271) % 0x7fff_ffff;
    const node = {
      from,
      to,
      values: new Set([value]),
      priority: this.#priority,
      highestTo: to,
      left: null,
      right: null,
    };
    const [lower, higher] = split(this.#root, from, to);
    this.#root = join(join(lower, node), higher);
  }

  remove(from: string, to: string, value: T): void {
    const values = this.#find(from, to)?.values;
    if (values?.delete(value) && values.size === 0) this.#root = join(...split(this.#root, from, to));
  }

  /** The values of up to `limit` ranges that contain the key. The tree may change while the caller uses them. */
  containing(key: string, limit: number = Number.POSITIVE_INFINITY): ReadonlySet<T>[] {
    const found: Set<T>[] = [];
    collect(this.#root, key, limit, found);
    return found;
  }

  #find(from: string, to: string): Tree<T> {
    let node = this.#root;
    while (node !== null && !(node.from === from && node.to === to)) {
      node = precedes(node, from, to) ? node.right : node.left;
    }
    return node;
  }
}

function collect<T>(node: Tree<T>, key: string, limit: number, found: Set<T>[]): void {
  if (node === null || node.highestTo <= key) return;
  collect(node.left, key, limit, found);
  if (key < node.from || found.length >= limit) return;
  if (key < node.to) found.push(node.values);
  collect(node.right, key, limit, found);
}

function precedes<T>(node: Node<T>, from: string, to: string): boolean {
  return node.from === from ? node.to < to : node.from < from;
}

/** Returns the nodes before and after this range, without the node of the range itself. */
function split<T>(node: Tree<T>, from: string, to: string): [Tree<T>, Tree<T>] {
  if (node === null) return [null, null];
  if (node.from === from && node.to === to) return [node.left, node.right];
  if (precedes(node, from, to)) {
    const [lower, higher] = split(node.right, from, to);
    return [link(node.left, node, lower), higher];
  }
  const [lower, higher] = split(node.left, from, to);
  return [lower, link(higher, node, node.right)];
}

function join<T>(lower: Tree<T>, higher: Tree<T>): Tree<T> {
  if (lower === null || higher === null) return lower ?? higher;
  return lower.priority > higher.priority
    ? link(lower.left, lower, join(lower.right, higher))
    : link(join(lower, higher.left), higher, higher.right);
}

function link<T>(left: Tree<T>, node: Node<T>, right: Tree<T>): Node<T> {
  node.left = left;
  node.right = right;
  node.highestTo = node.to;
  if (left !== null && left.highestTo > node.highestTo) node.highestTo = left.highestTo;
  if (right !== null && right.highestTo > node.highestTo) node.highestTo = right.highestTo;
  return node;
}
