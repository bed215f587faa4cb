// Lets the reader choose a run and step through it. The URL's fragment names the run and the step's index.

// A long run is drawn only this many rows above and below the current one.
const rowsAround = 150;

const byId = id => document.getElementById(id);
const compressed = Uint8Array.from(atob(byId('runs').textContent), character => character.charCodeAt(0));
const runs = await new Response(new Blob([compressed]).stream().pipeThrough(new DecompressionStream('gzip'))).json();
runs.forEach(analyze);

let run;
let rows;
let position;

function openRun(name, stepIndex) {
  run = runs.find(candidate => candidate.name === name) ?? runs[0];
  rows = selectRows(run, byId('heartbeats').checked);
  byId('run').value = run.name;
  byId('explanation').textContent = run.explanation;
  byId('position').max = rows.length - 1;
  moveTo(rows.findLastIndex(row => row.index <= stepIndex));
}

function openFragment() {
  const [name, stepIndex] = location.hash.slice(1).split('/');
  openRun(name, Number(stepIndex));
}

const createDiagram = () => new Diagram(run, rows.slice(Math.max(0, position - rowsAround), position + rowsAround));

function moveTo(newPosition) {
  position = Math.min(Math.max(newPosition, 0), rows.length - 1);
  const row = rows[position];
  const diagram = createDiagram();
  byId('diagram').innerHTML = diagram.drawHeader() + diagram.drawBody(row.index);
  byId('diagram').style.setProperty('--width', `${diagram.width}px`);
  const [current, frame] = [byId('current'), byId('diagram')].map(node => node.getBoundingClientRect());
  const processX = current.left + (current.width * diagram.boxes.get(row.index).x) / diagram.width;
  byId('diagram').scrollBy(processX - frame.left - frame.width / 2, current.top - frame.top - frame.height / 2);
  byId('position').value = position;
  byId('counts').textContent = diagram.countMessages(row.index);
  showStep(row);
  history.replaceState(null, '', `#${run.name}/${row.index}`);
}

function showStep({ process, text, message, output, states }) {
  const getName = number => run.processes.find(candidate => candidate.number === number)?.name;
  const subject = getName(process) ? `${getName(process)}: ` : '';
  const origin = message ? `, from ${getName(run.steps[message.sentIn].process)}` : '';
  byId('step').textContent = `Step ${position + 1} of ${rows.length}. ${subject}${text}${origin}`;
  byId('details').textContent = [message?.details, ...(output ?? [])].filter(Boolean).join('\n');
  byId('states').innerHTML = run.processes
    .filter(({ number }) => number >= 0)
    .map(({ number, name }) => [name, states[number]?.join(', ') ?? 'down'].map(escapeText))
    .map(([name, state]) => `<tr><th scope="row">${name}</th><td>${state}</td></tr>`)
    .join('');
}

const isFault = row => ['Crash', 'Fault', 'Note'].includes(row.kind);
const orStay = index => (index < 0 ? position : index);

const moves = {
  ARROWLEFT: () => position - 1,
  ARROWRIGHT: () => position + 1,
  HOME: () => 0,
  END: () => rows.length - 1,
  P: () => orStay(rows.findLastIndex((row, index) => index < position && isFault(row))),
  N: () => orStay(rows.findIndex((row, index) => index > position && isFault(row))),
};

document.addEventListener('keydown', event => {
  const move = moves[event.key.toUpperCase()];
  if (move && !event.altKey && !event.ctrlKey && !event.metaKey) {
    event.preventDefault();
    moveTo(move());
  }
});
for (const button of document.querySelectorAll('button[data-key]')) {
  button.onclick = () => moveTo(moves[button.dataset.key]());
}
byId('diagram').onclick = event => {
  const index = event.target.closest('[data-step]')?.dataset.step;
  if (index) {
    moveTo(rows.findIndex(row => row.index === Number(index)));
  }
};
byId('position').oninput = event => moveTo(Number(event.target.value));
byId('heartbeats').onchange = () => openRun(run.name, rows[position].index);
byId('run').onchange = event => openRun(event.target.value, 0);
byId('save').onclick = () => {
  const href = `data:image/svg+xml,${encodeURIComponent(createDiagram().drawPicture())}`;
  Object.assign(document.createElement('a'), { href, download: `${run.name}.svg` }).click();
};
window.onhashchange = openFragment;
byId('run').append(...runs.map(({ name, title }) => new Option(title, name)));
openFragment();
