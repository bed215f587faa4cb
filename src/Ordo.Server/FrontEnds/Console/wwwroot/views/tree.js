import { get, segment, send } from '../api.js';
import { Card, Page, badge, button, empty, facts, html, loaded, pageSize, pager, table } from '../components.js';
import { openDialog, openMessage } from '../dialog.js';
import { formatBytes, formatCount, formatTime } from '../format.js';
import { useQuery } from '../query.js';
import { link } from '../router.js';

const namesOf = path => path.split('/').filter(Boolean);
const nodeLink = path => link(['tree', ...namesOf(path)]);
const apiPath = (resource, path) => `v1/${resource}/${namesOf(path).map(segment).join('/')}`;
const childPath = (path, name) => (path === '/' ? `/${name}` : `${path}/${name}`);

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
  const isReserved = namesOf(path)[0] === 'zookeeper';
  const actions = permissions.has('write', path) &&
    !isReserved && [
      !node?.metadata.leaseId &&
        button('Create node', () => createNode(node ? childPath(path, '') : path), { style: 'primary' }),
      node && button('Edit', () => editNode(path, node)),
      node && path !== '/' && button('Delete', () => deleteNode(path, node), { style: 'danger' }),
    ];
  const names = namesOf(path);
  const parents = names.map((_, depth) => [names[depth - 1] ?? 'Tree', link(['tree', ...names.slice(0, depth)])]);
  const render = () => html`
    <div class="columns tree">
      <${Card} title="Children">${childList(path, node, after)}<//>
      <div>
        <${Card} title="Data" actions=${node.isBinary && badge('Base64')}>
          ${node.text ? html`<pre tabindex="0">${node.text}</pre>` : html`<p class="muted">This node has no data.</p>`}
        <//>
        <${Card} title="Metadata">${metadataFacts(node.metadata)}<//>
        <${Card} title="ACL">${aclTable(node.acl)}<//>
      </div>
    </div>
  `;
  return html`
    <${Page} title=${path === '/' ? 'Tree' : path} parents=${parents} actions=${actions}>${loaded(result, render)}<//>
  `;
}

const getMetadata = async (path, signal) => (await get(apiPath('nodes', path), { view: 'metadata' }, signal)).metadata;

/** Reads the data and the children only if the metadata has changed. */
async function loadNode(path, after, known, signal) {
  if (known && JSON.stringify(await getMetadata(path, signal)) === JSON.stringify(known.metadata)) {
    return known;
  }

  // Read the children last. If they were older than the metadata, the next poll would not notice it.
  const { metadata, acl, data, dataBase64 } = await get(apiPath('nodes', path), {}, signal);
  const { children, nextAfter } = await get(apiPath('tree/children', path), { after, limit: pageSize }, signal);
  const content = dataBase64 ? { isBinary: true, text: dataBase64 } : toEditable(data);
  return { metadata, acl, children, nextAfter, ...content };
}

/** A text area turns every line ending into \n. That cannot be undone if they differ, so such a text becomes Base64. */
function toEditable(text) {
  const lineEndings = [...new Set(text.match(/\r\n|\r|\n/g))];
  if (lineEndings.length <= 1) {
    return { isBinary: false, text, lineEnding: lineEndings[0] ?? '\n' };
  }
  const bytes = new TextEncoder().encode(text);
  return { isBinary: true, text: btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join('')) };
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

const metadataFacts = metadata =>
  facts({
    Version: metadata.version,
    Size: formatBytes(metadata.dataLength),
    Children: formatCount(metadata.childCount),
    'Children version': metadata.childrenVersion,
    'ACL version': metadata.aclVersion,
    Created: describeChange(metadata.createdAt, metadata.createdPosition),
    Modified: describeChange(metadata.modifiedAt, metadata.modifiedPosition),
    'Ephemeral owner': metadata.leaseId && `lease ${metadata.leaseId}`,
  });

const aclTable = acl =>
  table(acl, JSON.stringify, [
    ['Scheme', entry => entry.scheme],
    ['ID', entry => entry.id],
    ['Permissions', entry => entry.permissions.join(', ')],
  ]);

const commit = operation => send('POST', 'v1/tree/commit', { operations: [operation] });

/** A recreated node starts again at version 0, so the version check alone would not notice it. */
async function throwIfRecreated(path, { createdPosition }, signal) {
  if ((await getMetadata(path, signal)).createdPosition !== createdPosition) {
    throw new Error('The node was deleted and created again after you opened this dialog. Nothing was changed.');
  }
}

function createNode(defaultPath) {
  openDialog({
    title: 'Create a node',
    fields: {
      path: { label: 'Path', value: defaultPath, required: true, hint: 'The parent must exist.' },
      data: { label: 'Data', type: 'textarea' },
    },
    submitText: 'Create',
    run: async ({ path, data }) => {
      await commit({ create: { path, data } });
      location.assign(nodeLink(path));
      return `Created ${path}.`;
    },
  });
}

function editNode(path, { metadata, text, isBinary, lineEnding }) {
  openDialog({
    title: `Edit ${path}`,
    description: `You are editing version ${metadata.version}. Saving fails if someone else has changed it since.`,
    fields: { data: { label: isBinary ? 'Data in Base64' : 'Data', type: 'textarea', value: text } },
    submitText: 'Save',
    run: async ({ data }, { signal }) => {
      await throwIfRecreated(path, metadata, signal);
      const content = isBinary ? { dataBase64: data } : { data: data.replaceAll('\n', lineEnding) };
      await commit({ update: { path, expectedVersion: metadata.version, ...content } });
      return `Saved ${path}.`;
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
    run: async (_, { signal }) => {
      await throwIfRecreated(path, metadata, signal);
      await commit({ delete: { path, expectedVersion: metadata.version } });
      location.assign(nodeLink(path.slice(0, path.lastIndexOf('/'))));
      return `Deleted ${path}.`;
    },
  });
}
