import { get, segment, send } from '../api.js';
import { Card, Page, badge, button, empty, facts, html, loaded, pageSize, pager, table } from '../components.js';
import { contentFields, downloadButton, readContent, toBase64 } from '../content.js';
import { openDialog, openMessage } from '../dialog.js';
import { formatBytes, formatCount, formatDuration, formatTime, toMilliseconds } from '../format.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';

const namesOf = path => path.split('/').filter(Boolean);
const nodeLink = path => link(['tree', ...namesOf(path)]);
const childPath = (path, name) => (path === '/' ? `/${name}` : `${path}/${name}`);

function apiPath(resource, path) {
  if (namesOf(path).some(name => ['.', '..'].includes(name))) {
    throw new Error(`The path '${path}' cannot be used in a URL.`);
  }
  return `v1/${resource}/${namesOf(path).map(segment).join('/')}`;
}

export function Tree({ name, query, permissions }) {
  const path = `/${name}`;
  if (permissions.has('read', path)) {
    return html`<${Node} path=${path} after=${query.after} permissions=${permissions} />`;
  }
  const links = permissions.paths('read').map(root => html`<li><a href=${nodeLink(root)}>${root}</a></li>`);
  return html`
    <${Page} title="Tree"><${Card} title="Subtrees that you may read"><ul class="nodes">${links}</ul><//><//>
  `;
}

function Node({ path, after, permissions }) {
  const result = useQuery((signal, known) => loadNode(path, after, known, signal), [after], 1000);
  const node = result.data;
  const isDeletable = node?.metadata.createdPosition > 0; // The built-in nodes have no position.
  const actions = permissions.has('write', path) && [
    !node?.metadata.leaseId &&
      button('Create node', () => createNode(node ? childPath(path, '') : path), { style: 'primary' }),
    node && button('Edit', () => editNode(path, node)),
    isDeletable && button('Delete', () => deleteNode(path, node), { style: 'danger' }),
  ];
  const names = namesOf(path);
  const parents = names.map((_, depth) => [names[depth - 1] ?? 'Tree', link(['tree', ...names.slice(0, depth)])]);
  const render = () => html`
    <div class="columns tree">
      <${Card} title="Children">${childList(path, node, after)}<//>
      <div>
        <${Card} title="Data" actions=${dataActions(path, node)}>${dataText(node)}<//>
        <${Card} title="Metadata">${metadataFacts(node)}<//>
        <${Card} title="ACL">${aclTable(node.acl)}<//>
      </div>
    </div>
  `;
  return html`
    <${Page} title=${path === '/' ? 'Tree' : path} parents=${parents} actions=${actions}>${loaded(result, render)}<//>
  `;
}

const dataActions = (path, { isBase64, text, content }) => [
  text && downloadButton(content, `${namesOf(path).at(-1) ?? 'root'}.bin`),
  isBase64 && badge('Base64'),
];

const dataText = ({ text }) =>
  text ? html`<pre tabindex="0">${text}</pre>` : html`<p class="muted">This node has no data.</p>`;

async function getNode(path, signal) {
  const { data, dataBase64, ...node } = await get(apiPath('nodes', path), {}, signal);
  const editable = dataBase64 ? { isBase64: true, text: dataBase64 } : toEditable(data);
  return { ...node, ...editable, content: { data, dataBase64 } };
}

const getMetadata = async (path, signal) => (await get(apiPath('nodes', path), { view: 'metadata' }, signal)).metadata;

/** Reads the data and the children only if the metadata has changed. */
async function loadNode(path, after, known, signal) {
  if (known && JSON.stringify(await getMetadata(path, signal)) === JSON.stringify(known.metadata)) {
    return known;
  }

  // Read the children last. If they were older than the metadata, the next poll would not notice it.
  const node = await getNode(path, signal);
  const { children, nextAfter } = await get(apiPath('tree/children', path), { after, limit: pageSize }, signal);
  return { ...node, children, nextAfter };
}

/** A text area turns every line ending into \n. That cannot be undone if they differ, so such a text becomes Base64. */
function toEditable(text) {
  const lineEndings = [...new Set(text.match(/\r\n|\r|\n/g))];
  if (lineEndings.length <= 1) {
    return { isBase64: false, text, lineEnding: lineEndings[0] ?? '\n' };
  }
  return { isBase64: true, text: toBase64(new TextEncoder().encode(text)) };
}

function childList(path, { children, nextAfter, metadata }, after) {
  const links = children.map(name => html`<li key=${name}><a href=${nodeLink(childPath(path, name))}>${name}</a></li>`);
  const isNewTree = path === '/' && metadata.childCount <= 1;
  return [
    metadata.childCount === 0
      ? html`<p class="muted">This node has no children.</p>`
      : html`<ul class="nodes">${links}</ul>`,
    isNewTree && empty('The tree has only its built-in nodes. Create one:', 'ordo node create /color blue'),
    pager(after, nextAfter),
  ];
}

const describeChange = (time, position) => position > 0 && `${formatTime(time)} (position ${position})`;

function describeExpiry(mode, ttl, { modifiedAt, childCount }) {
  if (mode !== 'ttl') {
    return { container: 'after its last child is deleted', ephemeral: 'when its lease ends' }[mode];
  }
  const time = formatTime(Date.parse(modifiedAt) + toMilliseconds(ttl));
  return childCount > 0 ? `when it has no children, but not before ${time}` : `about ${time}, unless it is saved`;
}

const metadataFacts = ({ metadata, mode, ttl }) =>
  facts({
    Version: metadata.version,
    Size: formatBytes(metadata.dataLength),
    Children: formatCount(metadata.childCount),
    'Children version': metadata.childrenVersion,
    'ACL version': metadata.aclVersion,
    Created: describeChange(metadata.createdAt, metadata.createdPosition),
    Modified: describeChange(metadata.modifiedAt, metadata.modifiedPosition),
    'Ephemeral owner': metadata.leaseId && `lease ${metadata.leaseId}`,
    TTL: ttl && formatDuration(ttl),
    Expires: describeExpiry(mode, ttl, metadata),
  });

const aclTable = acl =>
  table(acl, JSON.stringify, [
    ['Scheme', entry => entry.scheme],
    ['ID', entry => entry.id],
    ['Permissions', entry => entry.permissions.join(', ')],
  ]);

async function commit(...operations) {
  try {
    await send('POST', 'v1/tree/commit', { operations });
  } catch (error) {
    // The user has made one change, and knows nothing of a transaction.
    error.message = error.message.replace(/^Operation \d+ of \d+ failed, so nothing changed\. /, '');
    throw error;
  }
}

/** A recreated node starts again at version 0, so the version alone would not reveal it. */
const checkUnchanged = (path, { version, createdPosition }) => ({
  check: { path, expectedVersion: version, expectedCreatedPosition: createdPosition },
});

function createNode(defaultPath, draft, warning) {
  openDialog({
    title: 'Create a node',
    warning,
    fields: {
      path: { label: 'Path', value: defaultPath, required: true, hint: 'The parent must exist.' },
      ...contentFields('Data', draft),
    },
    submitText: 'Create',
    run: async ({ path, ...values }) => {
      await commit({ create: { path, ...(await readContent(values, draft?.lineEnding)) } });
      location.assign(nodeLink(path));
      return `Created ${path}.`;
    },
  });
}

/** `draft` has the user's values after a conflict. The dialog then also shows the data that saving will replace. */
function editNode(path, node, draft) {
  const { metadata, text, isBase64 } = node;
  const { lineEnding } = draft ?? node;
  openDialog({
    title: `Edit ${path}`,
    description: `You are editing version ${metadata.version}. Saving fails if someone else has changed it since.`,
    warning: draft && `The node now has the following data${isBase64 ? ', in Base64' : ''}. Saving replaces it.`,
    details: draft && dataText(node),
    fields: contentFields('Data', draft ?? { data: text, isBase64 }),
    submitText: 'Save',
    run: async values => {
      await commit(checkUnchanged(path, metadata), { update: { path, ...(await readContent(values, lineEnding)) } });
      return `Saved ${path}.`;
    },
    reload: async (values, { signal }) => {
      try {
        editNode(path, await getNode(path, signal), { ...values, lineEnding });
      } catch (error) {
        if (error.code !== 'node-not-found') {
          throw error;
        }
        const warning = 'The node was deleted. You can create it again, as a persistent node with the default ACL.';
        createNode(path, { ...values, lineEnding }, warning);
      }
    },
  });
}

function deleteNode(path, { metadata }) {
  if (metadata.childCount > 0) {
    openMessage(`Delete ${path}`, "Delete the node's children first, or use 'ordo node delete --recursive'.");
    return;
  }
  openDialog({
    title: `Delete ${path}`,
    description: 'This permanently deletes the node and its data.',
    confirmText: path,
    submitText: 'Delete',
    run: async () => {
      await commit(checkUnchanged(path, metadata), { delete: { path } });
      location.assign(nodeLink(path.slice(0, path.lastIndexOf('/'))));
      return `Deleted ${path}.`;
    },
  });
}
