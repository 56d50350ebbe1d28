// Locks: holders and waiters.

import { pathOf } from './api.js';
import { change, reason } from './change.js';
import { h } from './dom.js';
import { count, counted, duration, since } from './format.js';
import { chip, empty, panel, truncated } from './parts.js';
import { holds, lanes, waits } from './timeline.js';
import { held, leftOf, track } from './times.js';

const ageOf = lock => Math.max(0, ...lock.holders.map(holder => since(holder.acquiredAt)));

/** The row of a lock that has no holder but is in its lock delay or minimum hold. */
const blockedRow = (lock, scale) => [
  chip(lock.lastOwner ? `minimum hold of ${lock.lastOwner}` : 'lock delay', 'bad'),
  track(held(scale, 0, leftOf({ remainingMs: lock.lockDelayRemainingMs }, lock))),
  h('span', { class: 'dim' }, `free in ${duration(lock.lockDelayRemainingMs ?? 0)}`),
  waiting(lock.queueLength),
];

const next = ({ waiters: [first] }) => first ? `The next waiter is ${first.owner}.` : 'There are no waiters.';

/** The number of waiters in a list row. */
export const waiting = number => number > 0 ? chip(counted(number, 'waiter'), 'waits') : h('span', { class: 'dim' }, '–');

/** The number of waiters as status labels. */
export const line = number => number > 0 ? [[counted(number, 'waiter'), 'waits']] : [];

export const locks = {
  path: 'locks', title: 'Locks', one: 'lock',
  about: 'Locks that are held, or that have no holder but cannot be acquired yet (lock delay or minimum hold time).',
  none: 'No locks are held.',
  hasTimes: true,
  head: ['Holder', 'Time', 'Held for', 'Waiters'],
  orders: { 'Held longest': ageOf, 'Most waiters': lock => lock.queueLength },

  row: (lock, scale) => !lock.held ? blockedRow(lock, scale) : [
    [truncated(lock.holders[0].owner), lock.holders.length > 1 && h('span', { class: 'dim' }, ` and ${count(lock.holders.length - 1)} more`)],
    track(held(scale, ageOf(lock), leftOf(lock.holders[0], lock))),
    duration(ageOf(lock)),
    waiting(lock.queueLength),
  ],

  summary: lock => [
    lock.held ? `held for ${duration(ageOf(lock))}` : `free in ${duration(lock.lockDelayRemainingMs ?? 0)}`,
    lock.queueLength > 0 && waiting(lock.queueLength),
    lock.held && truncated(lock.holders[0].owner),
  ],

  status: lock => [
    lock.held ? [lock.mode === 'shared' ? 'shared' : 'held', 'good'] : lock.lockDelayRemainingMs ? [`unavailable for ${duration(lock.lockDelayRemainingMs)}`, 'bad'] : ['free', ''],
    ...line(lock.queueLength),
  ],

  events: name => ({ path: `${pathOf('locks', name)}/events` }),

  show: lock => panel('State', lock.holders.length + lock.waiters.length === 0 ? empty('No holders or waiters.') : lanes([
    ...lock.holders.map(holder => holds(lock, holder.owner, holder.acquiredAt, holder, {
      note: holder.mode === 'shared' && 'shared', more: `fencing token ${holder.fencingToken}`, values: holder.metadata,
    })),
    ...lock.waiters.map(waiter => waits(lock, waiter, waiter.mode === 'shared' && 'shared')),
  ], lock.queueLength - lock.waiters.length)),

  actions: (lock, name) => [{
    text: 'Force-release…', danger: true, needsAdmin: true, run: () => change({
      title: `Force-release “${name}”?`,
      text: !lock.held ? 'The lock is free now. If a client acquires it before you confirm, that client loses the lock.'
        : `The lock is taken from ${lock.holders.map(holder => holder.owner).join(', ')} immediately. A holder may keep working until it notices. ${next(lock)}`,
      fields: [reason], button: 'Force-release lock', danger: true,
      run: (query, send) => send('DELETE', pathOf('locks', name), { query }),
    }),
  }],
};
