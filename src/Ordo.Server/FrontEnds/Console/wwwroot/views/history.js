import { getList } from '../api.js';
import { Card, empty, html, loaded, pageSize, table } from '../components.js';
import { formatCount, formatTime } from '../format.js';
import { useQuery } from '../query.js';

const actionPrefix = 'sequence.';

const describeDetails = ({ details = {} }) =>
  Object.entries(details)
    .map(([name, value]) => `${name}: ${value}`)
    .join(', ');

const columns = [
  ['Time', record => formatTime(record.time), 'compact'],
  ['User', ({ user, subject }) => (subject ? `${user} (${subject})` : user)],
  ['Change', record => record.action.slice(actionPrefix.length)],
  ['Details', describeDetails],
];

/** Warns if a result of getList is incomplete. */
export function truncationWarning({ items, isTruncated }, command) {
  const text = `This list is incomplete. It ends after ${formatCount(items.length)} rows.`;
  return isTruncated && html`<p class="alert warning">${text} <code>${command}</code> lists all.</p>`;
}

/** The changes to all sequences that have had this name, newest first. */
export function History({ name, maxRows = pageSize }) {
  const query = { name, actionPrefix, descending: true };
  const result = useQuery(signal => getList('v1/audit', 'records', query, maxRows, signal), [name], 10_000);
  const render = list => [
    truncationWarning(list, `ordo audit --name ${name}`),
    list.items.length > 0 ? table(list.items, record => record.offset, columns) : empty('No changes are recorded.'),
  ];
  return html`<${Card} title="History">${loaded(result, render)}<//>`;
}
