// Draws the ring, with arrows for either the fingers of the selected node or the path of the last lookup.

const RADIUS = 230;
const POLL_INTERVAL_MS = 1000;

let ring = { bits: 0, nodes: [] };
let selectedId = null;
let lookup = null;

const byId = (id) => document.getElementById(id);

/** Returns the position of an ID. ID 0 is at the top, and IDs increase clockwise. */
function locate(id, radius = RADIUS) {
  const angle = (2 * Math.PI * id) / 2 ** ring.bits;
  return { x: radius * Math.sin(angle), y: -radius * Math.cos(angle) };
}

function addShape(name, attributes) {
  const shape = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [attribute, value] of Object.entries(attributes)) {
    shape.setAttribute(attribute, value);
  }
  return byId('diagram').appendChild(shape);
}

function drawArrow(fromId, toId) {
  const from = locate(fromId);
  const to = locate(toId);
  const bend = { x: (from.x + to.x) / 4, y: (from.y + to.y) / 4 };
  addShape('path', { class: 'hop', d: `M${from.x} ${from.y} Q${bend.x} ${bend.y} ${to.x} ${to.y}` });
}

function drawNode(node) {
  const { x, y } = locate(node.id);
  const circle = addShape('circle', { class: node.keyCount === null ? 'node silent' : 'node', cx: x, cy: y, r: 10 });
  circle.addEventListener('click', () => select(node.id));
  addShape('text', locate(node.id, RADIUS + 32)).textContent = node.id;
}

function drawDiagram() {
  byId('diagram').replaceChildren();
  const selected = ring.nodes.find((node) => node.id === selectedId);
  selected?.fingers.forEach((finger) => drawArrow(selectedId, finger));
  lookup?.path.slice(1).forEach((id, index) => drawArrow(lookup.path[index], id));
  ring.nodes.forEach(drawNode);
  if (lookup) {
    const { x, y } = locate(lookup.keyId);
    addShape('circle', { class: 'key', cx: x, cy: y, r: 6 });
  }
}

function fillTable() {
  byId('nodes').replaceChildren();
  for (const node of ring.nodes) {
    const button = document.createElement('button');
    button.textContent = node.id;
    button.addEventListener('click', () => select(node.id));
    const row = byId('nodes').insertRow();
    for (const content of [button, node.address, node.keyCount ?? 'no response', node.fingers.join(', ')]) {
      row.insertCell().append(content);
    }
  }
}

function select(id) {
  selectedId = id;
  lookup = null;
  byId('result').textContent = `The arrows show the fingers of node ${id}.`;
  drawDiagram();
}

async function getJson(path) {
  const response = await fetch(path);
  const body = await response.json();
  if (!response.ok) {
    throw new Error(body.detail);
  }
  return body;
}

async function lookUp(event) {
  event.preventDefault();
  try {
    lookup = await getJson(`api/lookup?key=${encodeURIComponent(byId('key').value)}`);
    selectedId = null;
    const value = lookup.text === null ? 'The key does not exist.' : `Value: ${lookup.text}`;
    byId('result').textContent = `Key ID: ${lookup.keyId}. Path: ${lookup.path.join(' → ')}. ${value}`;
    drawDiagram();
  } catch (error) {
    byId('result').textContent = `The lookup failed. ${error.message}`;
  }
}

async function poll() {
  try {
    const latest = await getJson('api/ring');
    // Rebuilding an unchanged table would take away the keyboard focus.
    if (JSON.stringify(latest) !== JSON.stringify(ring)) {
      ring = latest;
      drawDiagram();
      fillTable();
    }
    byId('summary').textContent = `Nodes: ${ring.nodes.length}. IDs: 0 to ${2 ** ring.bits - 1}.`;
  } catch {
    byId('summary').textContent = 'This node does not respond. Open the page of another node.';
  }
  setTimeout(poll, POLL_INTERVAL_MS);
}

byId('search').addEventListener('submit', lookUp);
poll();
