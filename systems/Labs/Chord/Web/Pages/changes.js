// Describes the changes between two snapshots of the ring for the event log.

import { byId, formatCount, html } from './dom.js';

const maxListedNodes = 5; // If more nodes change in the same way, only their count is logged.
const maxLines = 40;

const describe = (nodes, change) =>
  nodes.length > maxListedNodes
    ? [`${formatCount(nodes.length, 'node')} ${change}`]
    : nodes.map(each => `node ${each.label} ${change}`);

export const changesBetween = (before, after) => {
  const old = new Map(before.nodes.map(each => [each.id, each]));
  const now = new Map(after.nodes.map(each => [each.id, each]));
  const changed = after.nodes.filter(each => old.has(each.id) && old.get(each.id).state !== each.state);
  return [
    ...describe(
      after.nodes.filter(each => !old.has(each.id)),
      'joined',
    ),
    ...describe(
      before.nodes.filter(each => !now.has(each.id)),
      'left',
    ),
    ...describe(
      changed.filter(each => each.state === 'unresponsive'),
      'became unresponsive',
    ),
    ...describe(
      changed.filter(each => each.state === 'live'),
      'became responsive again',
    ),
  ];
};

export const logEvent = text => {
  const log = byId('log');
  const time = new Date().toLocaleTimeString('en-GB');
  log.prepend(html('li', {}, html('time', {}, time), ` ${text}`));
  while (log.children.length > maxLines) {
    log.lastChild.remove();
  }
};
