// The wait-for graph of all locks, and its deadlocks.

import { read } from './api.js';
import { h } from './dom.js';
import { count, counted, duration, roughly } from './format.js';
import { layouts } from './graph.js';
import { empty, heading, link, loading, panel, truncated } from './parts.js';
import { Scale, track, waited } from './times.js';

const refreshPause = 3000;

/** Listing the waits scans all locks. To limit the load, the next poll waits this many times as long as the last one took. */
const share = 30;
const longestPause = 30_000;
const size = { width: 224, height: 46, gapX: 56, gapY: 10, bend: 34 };

/** Polls the waits. `waits` is undefined while loading, and null if the service does not provide them. */
export function watchWaits(page) {
  const seen = { waits: undefined, deadlocks: [], truncated: false, readAt: 0, next: 0, ageOf: wait => wait.waitingMs + performance.now() - seen.readAt };
  page.poll(refreshPause, async () => {
    if (seen.waits === null || performance.now() < seen.next) return;
    const begun = performance.now();
    const response = await read('waits', null, page.signal);
    seen.next = performance.now() + Math.min(share * (performance.now() - begun), longestPause);
    Object.assign(seen, { waits: response?.items ?? null, deadlocks: response?.deadlocks ?? [], truncated: response?.truncated, readAt: performance.now() });
    seen.layouts = layouts(seen.waits ?? [], seen.deadlocks);
  });
  return seen;
}

export function waitsView(page) {
  const seen = watchWaits(page);
  return () => {
    const waiters = new Set(seen.waits?.map(wait => wait.waiter));
    return [
      heading('Wait-for graph', waiters.size > 0 && h('span', { class: 'count' }, counted(waiters.size, 'waiter'))),
      h('p', { class: 'about' }, 'Each arrow points from a waiter to the holder that blocks it. The root blockers are on the left.'),
      seen.waits === undefined && loading(),
      seen.waits === null && empty("The wait-for graph is unavailable: GET /v1/waits returned 404. Check the service's version and any proxy, then reload."),
      seen.truncated && h('p', { class: 'problem' }, 'There are too many waits to show them all. Some deadlocks may be missing.'),
      seen.deadlocks.map(deadlock => alarm(deadlock, seen)),
      seen.waits?.length === 0 && empty('No client is waiting.'),
      seen.layouts?.slice(0, 30).map(picture),
      seen.waits?.length > 0 && panel('Longest waits', longest(seen, 100)),
    ];
  };
}

/** The longest waits, each with the holder that blocks it. */
export function longest(seen, most) {
  const firsts = [...seen.waits].filter(wait => wait.holds).sort((one, other) => other.waitingMs - one.waitingMs).slice(0, most);
  const scale = new Scale(Math.max(0, ...firsts.map(seen.ageOf)));
  return h('ol', { class: 'lanes', vars: scale.vars }, firsts.map(wait => h('li', { key: `${wait.waiter} ${wait.lock} ${wait.blocker}`, class: 'waiter' },
    h('span', { class: 'who' }, link('locks', wait.lock)),
    track(waited(scale, seen.ageOf(wait))),
    h('span', { class: 'about' }, truncated(wait.waiter), ` has waited ${duration(seen.ageOf(wait))}; `, truncated(wait.blocker), ' holds the lock'))));
}

/** A deadlock warning with links to the locks in the cycle. */
export function alarm(deadlock, seen) {
  const steps = deadlock.slice(1).map((blocker, i) => seen.waits.find(wait => wait.waiter === deadlock[i] && wait.blocker === blocker)).filter(Boolean);
  return h('div', { class: 'problem deadlock' },
    h('strong', null, `Deadlock between ${counted(steps.length, 'owner')}. `), 'It lasts until a wait times out or a lease ends. To resolve it now, force-release one of these locks:',
    h('ul', null, steps.map(step => h('li', null, truncated(step.waiter), ' is waiting for ', link('locks', step.lock), ', held by ', truncated(step.blocker)))));
}

function picture(one) {
  const width = one.columns * (size.width + size.gapX) - size.gapX;
  const height = one.rows * (size.height + size.gapY) + (one.hasDeadlock ? size.bend : 0);
  const label = `${counted(one.size, 'owner')}${one.hasDeadlock ? ', some of them deadlocked' : ''}`;
  return h('div', { class: 'graph', tabindex: '0', role: 'group', 'aria-label': label, key: one.nodes[0].owner },
    h('div', { class: 'canvas', vars: { '--width': `${width}px`, '--height': `${height}px` } },
      h('svg', { width, height, 'aria-hidden': 'true' },
        h('marker', { id: 'arrow', viewBox: '0 0 6 6', refX: 5, refY: 3, markerWidth: 6, markerHeight: 6, orient: 'auto' }, h('path', { d: 'M0 0L6 3L0 6z' })),
        one.lines.map(line => h('path', { d: route(line), class: `line ${line.isDeadlocked ? 'deadlocked' : line.holds ? '' : 'queued'}` }))),
      one.nodes.map(box)));
}

const left = node => node.column * (size.width + size.gapX);
const middle = node => node.row * (size.height + size.gapY) + size.height / 2;

/** The edge from a waiter to its blocker. Edges that point backwards, as in a deadlock, are routed below the boxes. */
function route({ from, to }) {
  const [x1, y1, x2, y2] = [left(from), middle(from), left(to) + size.width, middle(to)];
  if (x1 > x2) return `M${x1} ${y1}C${x1 - size.gapX / 2} ${y1} ${x2 + size.gapX / 2} ${y2} ${x2 + 3} ${y2}`;
  const [start, end, below] = [x1 + size.width / 2, x2 - size.width / 2, Math.max(y1, y2) + size.height / 2 + size.bend];
  return `M${start} ${y1 + size.height / 2}C${start} ${below} ${end} ${below} ${end} ${y2 + size.height / 2 + 3}`;
}

function box(node) {
  const wait = node.waits.find(edge => edge.holds) ?? node.waits[0];
  const lock = wait?.lock ?? node.blocks[0].lock;
  const text = node.others ? `${count(node.others)} more` : node.owner;
  return h('a', {
    key: node.owner, href: `#/locks/${encodeURIComponent(lock)}`, class: `box ${node.isDeadlocked ? 'deadlocked' : wait ? '' : 'first'}`, title: text,
    vars: { '--left': `${left(node)}px`, '--top': `${middle(node) - size.height / 2}px` },
  }, h('strong', null, truncated(text)), h('span', { class: 'detail' }, wait ? `waiting ${roughly(wait.waitingMs)} for` : 'holds', truncated(lock)));
}
