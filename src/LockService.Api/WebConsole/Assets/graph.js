// Lays out the wait-for graph. Each waiter is placed to the right of its blockers, so the root blockers are in the left column.

/** @import { Api, Component, GraphLine, GraphNode, Waiter } from "../types.js" */

/** Beyond this number, waiters that have the same blockers and block no one are collapsed into one node. */
const maxAlike = 4;

/**
 * Groups the edges by waiting request. Its edges to other waiters are left out if a holder blocks it too, because they would crowd a queue.
 * @param {Api["WaitReply"][]} waits
 * @returns {Waiter[]}
 */
export const waitersOf = (waits) =>
  [...Map.groupBy(waits, (wait) => `${wait.position} ${wait.lock}`).values()].map((edges) =>
    edges.some((edge) => edge.holds) ? edges.filter((edge) => edge.holds) : edges,
  );

/**
 * Lays out each connected component: those with a deadlock first, then by size. Each has `lines`, and `nodes` with a `column` and
 * `row`. The nodes are in depth-first order: each waiter follows the last of its blockers.
 * @param {Api["WaitReply"][]} waits
 * @param {string[][]} deadlocks
 */
export function layouts(waits, deadlocks) {
  const deadlocked = new Set(deadlocks.flatMap((deadlock) => deadlock.slice(1).map((owner, i) => pairOf(deadlock[i], owner))));
  const nearest = new Set(waitersOf(waits).flat());
  const edges = waits.filter(
    (wait) => wait.waiter !== wait.blocker && (nearest.has(wait) || deadlocked.has(pairOf(wait.waiter, wait.blocker))),
  );
  /** @type {Map<string, GraphNode>} */
  const nodes = new Map();
  for (const edge of edges) {
    nodeOf(edge.waiter).waits.push(edge);
    nodeOf(edge.blocker).blocks.push(edge);
  }

  const found = components(nodes).map((members) =>
    draw(
      members,
      edges.filter((edge) => members.has(edge.waiter)),
      deadlocked,
    ),
  );
  return found.sort((a, b) => Number(b.hasDeadlock) - Number(a.hasDeadlock) || b.size - a.size);

  /** @param {string} owner */
  function nodeOf(owner) {
    const node = nodes.get(owner) ?? { owner, waits: [], blocks: [], column: -1, row: -1 };
    nodes.set(owner, node);
    return node;
  }
}

/**
 * @param {string} waiter
 * @param {string} blocker
 */
const pairOf = (waiter, blocker) => `${waiter}\n${blocker}`;

/**
 * The connected components, each as a map from owner to node.
 * @param {Map<string, GraphNode>} nodes
 */
function components(nodes) {
  const seen = new Set();
  const found = [];
  for (const start of nodes.values()) {
    if (seen.has(start.owner)) continue;
    /** @type {Map<string, GraphNode>} */
    const members = new Map();
    const open = [start];
    seen.add(start.owner);
    for (let node = open.pop(); node; node = open.pop()) {
      members.set(node.owner, node);
      for (const owner of [...node.waits.map((edge) => edge.blocker), ...node.blocks.map((edge) => edge.waiter)]) {
        const neighbor = nodes.get(owner);
        if (!neighbor || seen.has(owner)) continue;
        seen.add(owner);
        open.push(neighbor);
      }
    }

    found.push(members);
  }

  return found;
}

/**
 * @param {Map<string, GraphNode>} members
 * @param {Api["WaitReply"][]} edges
 * @param {Set<string>} deadlocked
 * @returns {Component}
 */
function draw(members, edges, deadlocked) {
  const shown = joinAlike(members);
  /** @type {GraphNode[][]} */
  const columns = [];
  for (const node of shown.values()) columnOf(node, shown, new Set());
  for (const node of [...shown.values()].sort((a, b) => a.column - b.column)) (columns[node.column] ??= []).push(node);
  columns.forEach((column, i) => {
    // Sort by the blockers' rows to reduce crossings, then by longest wait.
    if (i > 0) column.sort((a, b) => heightOf(a, shown) - heightOf(b, shown) || b.waits[0].waitingMs - a.waits[0].waitingMs);
    column.forEach((node, row) => {
      node.row = row;
    });
  });
  const lines = edges.flatMap((edge) => {
    const [from, to] = [shown.get(edge.waiter), shown.get(edge.blocker)];
    return from && to ? { ...edge, from, to, isDeadlocked: deadlocked.has(pairOf(edge.waiter, edge.blocker)) } : [];
  });
  lines
    .filter((line) => line.isDeadlocked)
    .forEach((line) => {
      line.from.isDeadlocked = line.to.isDeadlocked = true;
    });
  return {
    nodes: depthFirst(columns.flat(), lines),
    lines,
    columns: columns.length,
    rows: Math.max(...columns.map((column) => column.length)),
    size: members.size,
    hasDeadlock: lines.some((line) => line.isDeadlocked),
  };
}

/**
 * @param {GraphNode[]} nodes
 * @param {GraphLine[]} lines
 */
function depthFirst(nodes, lines) {
  const forward = lines.filter((line) => line.from.column > line.to.column).sort((a, b) => a.from.row - b.from.row);
  const waiters = Map.groupBy(forward, (line) => line.to);
  const blockers = Map.groupBy(forward, (line) => line.from);
  /** @type {Set<GraphNode>} */
  const ordered = new Set();
  nodes.forEach(function visit(node) {
    if (ordered.has(node) || blockers.get(node)?.some((line) => !ordered.has(line.to))) return;
    ordered.add(node);
    waiters.get(node)?.forEach((line) => visit(line.from));
  });
  return [...ordered];
}

/**
 * Collapses leaf waiters that have the same blockers, keeping the first few.
 * @param {Map<string, GraphNode>} members
 */
function joinAlike(members) {
  const shown = new Map(members);
  const last = [...members.values()].filter((node) => node.waits.length > 0 && node.blocks.length === 0);
  const alike = Map.groupBy(last, (node) =>
    node.waits
      .map((edge) => `${edge.lock}\n${edge.blocker}`)
      .sort()
      .join("\n\n"),
  );
  for (const nodes of alike.values()) {
    if (nodes.length <= maxAlike) continue;
    const rest = nodes.sort((a, b) => b.waits[0].waitingMs - a.waits[0].waitingMs).slice(maxAlike - 1);
    rest.slice(1).forEach((node) => shown.delete(node.owner));
    rest[0].others = rest.length;
  }

  return shown;
}

/**
 * One column to the right of the node's rightmost blocker. An edge that closes a cycle is ignored.
 * @param {GraphNode} node
 * @param {Map<string, GraphNode>} shown
 * @param {Set<GraphNode>} above
 * @returns {number}
 */
function columnOf(node, shown, above) {
  if (node.column >= 0 || above.has(node)) return node.column;
  above.add(node);
  const blockers = node.waits.flatMap((edge) => shown.get(edge.blocker) ?? []);
  node.column = Math.max(-1, ...blockers.map((blocker) => columnOf(blocker, shown, above))) + 1;
  above.delete(node);
  return node.column;
}

/**
 * @param {GraphNode} node
 * @param {Map<string, GraphNode>} shown
 */
function heightOf(node, shown) {
  const rows = node.waits.map((edge) => shown.get(edge.blocker)?.row ?? -1).filter((row) => row >= 0);
  return rows.length ? rows.reduce((sum, row) => sum + row, 0) / rows.length : Infinity;
}
