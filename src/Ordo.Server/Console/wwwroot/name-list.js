import { get } from './api.js';
import { Card, Search, empty, html, loaded, pageSize, pager, table } from './components.js';
import { useQuery } from './query.js';
import { link } from './router.js';

/**
 * A searchable list of sequences, topics or locks. The member searches and pages, so the browser holds only one page.
 * `resource` is the name of the list in the API, and each row links to `view`.
 */
export function NameList({ resource, view = resource, filter, columns, whenEmpty, intervalMs, query }) {
  const parameters = { ...filter, after: query.after, contains: query.search };
  const page = useQuery(signal => loadPage(resource, parameters, signal), [parameters], intervalMs);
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

async function loadPage(resource, parameters, signal) {
  const { [resource]: items } = await get(`v1/${resource}`, { ...parameters, limit: pageSize + 1 }, signal);
  return { items: items.slice(0, pageSize), next: items.length > pageSize && items[pageSize - 1].name };
}
