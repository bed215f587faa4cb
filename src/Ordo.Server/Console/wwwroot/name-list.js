import { get } from './api.js';
import { Card, Search, empty, html, loaded, pageSize, pager, table } from './components.js';
import { useQuery } from './query.js';
import { link } from './router.js';

/**
 * A searchable list of sequences, topics or locks. The member searches and pages, so the browser holds only one page.
 * `resource` is the name of the list in the API, and each row links to `view`.
 */
export function NameList({ resource, view = resource, filter, columns, whenEmpty, intervalMs, permissions, query }) {
  const prefixes = permissions.namePrefixes('read');
  const parameters = { ...filter, after: query.after, contains: query.search };
  const page = useQuery(signal => loadPage(resource, prefixes, parameters, signal), [prefixes, parameters], intervalMs);
  const nameColumn = ['Name', item => html`<a href=${link([view, item.name])}>${item.name}</a>`];
  const noRows = query.search || query.after ? empty(`No ${view} match.`) : whenEmpty;
  const renderPage = ({ items, next }) => [
    items.length === 0 ? noRows : table(items, item => item.name, [nameColumn, ...columns]),
    pager(query.after, next),
  ];
  return html`
    <${Card}>
      <div class="filters"><${Search} label="Search by name" value=${query.search} /></div>
      ${loaded(page, renderPage)}
    <//>
  `;
}

/** The prefixes are sorted and do not overlap, so their lists form one sorted list. */
async function loadPage(resource, prefixes, parameters, signal) {
  const items = [];
  for (const prefix of prefixes) {
    const response = await get(`v1/${resource}`, { ...parameters, prefix, limit: pageSize + 1 }, signal);
    items.push(...response[resource]);
    if (items.length > pageSize) {
      return { items: items.slice(0, pageSize), next: items[pageSize - 1].name };
    }
  }
  return { items };
}
