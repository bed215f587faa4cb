import * as urlFragment from './url-fragment.js';
import * as diagram from './diagram.js';
import { Ring } from './ring.js';
import { Run, maxDuration } from './run.js';
import * as tours from './tours.js';

const initialTime = 1e6; // By then somebody leads.
const tourStepDuration = 5e6; // So long a step of a tour takes, whatever passes in its world.

const $ = id => document.getElementById(id);
const ceilToMillisecond = at => Math.ceil(at / 1e3) * 1e3; // Addresses and faults stand on whole milliseconds.

let run;
let ring;
let displayedTime = 0; // The instant on the page; it is before run.recording.end when somebody looks back.
let isPlaying = false;
let playbackTarget; // { at, speed, onReached }: a tour plays up to there.
let selectedMember = 0;
let latestRunId = 0; // A world that takes long to come to its moment gives way to the next one.
let leaveTour = () => {};
let queue = Promise.resolve(); // One change after the other.

const showNotice = text => { $('notice').textContent = text; };
const enqueue = work => (queue = queue.then(work).catch(error => showNotice(error.message)));

async function startRun({ seed, members, faults, at, bug, build }) {
  const runId = ++latestRunId;
  playbackTarget = undefined;
  isPlaying = false;
  $('play').textContent = 'Play';
  $('seed').value = seed;
  $('injected-bug').value = bug;
  showNotice(bug ? 'A machine that is broken on purpose is on its way. Beside the sources it must be built first, which takes half a minute.' : '');
  run = undefined;
  run = await Run.open({ seed, members, faults, bug });
  showNotice(build && build !== run.build ? `This address was made with build ${build}, and this is ${run.build}: it may go differently here.` : '');
  $('build').textContent = `Build ${run.build}${bug && `, with the injected bug ${bug}`}.`;
  ring = new Ring(members, { selectMember, toggleLink, cutOneWay });
  $('member-count').value = members;
  displayedTime = 0;
  selectMember(0);
  const until = Math.min(at || initialTime, maxDuration);
  while (run.recording.end < until && !run.isOver && runId === latestRunId) {
    const newest = run.recording.end;
    await run.runUntil(Math.min(until, newest + 500e3));
    displayedTime = displayedTime === newest ? run.recording.end : displayedTime; // Whoever looks back meanwhile stays there.
    draw();
  }
  setPlaying(!at && displayedTime === run.recording.end);
  if (!at) { history.replaceState(null, '', `#seed=${seed}&members=${members}${bug && `&bug=${bug}`}`); }
  return true;
}

const inject = getSpec => enqueue(async () => {
  if (!run || (run.isOver && displayedTime >= run.recording.end)) {
    showNotice('Nothing happens any more here: look back, and go on from a moment before.');
    return;
  }
  leaveTour();
  playbackTarget = undefined;
  await run.inject(getSpec(), displayedTime > run.recording.end - 2000 ? run.recording.end : ceilToMillisecond(displayedTime));
  displayedTime = run.recording.end;
  refreshView();
});

const isCut = (one, other) => run.cutsAt(displayedTime).has(`${one}-${other}`);
const cutOneWay = (from, to) => inject(() => `mute-${from}-${to}`);

function toggleLink(one, other, oneWay) {
  if (oneWay) {
    if ([one, other].includes(selectedMember)) { cutOneWay(selectedMember, selectedMember === one ? other : one); } else { showNotice('Choose the member first that is not to be heard.'); }
  } else {
    inject(() => `${isCut(one, other) || isCut(other, one) ? 'join' : 'cut'}-${one}-${other}`);
  }
}

function selectMember(member, event) {
  selectedMember = member;
  $('member-actions').hidden = !member;
  draw();
  if (member) { $('fault-panel').scrollIntoView({ block: 'nearest' }); }
  if (event?.type === 'keydown') { $('member-actions').querySelector(':not([hidden])').focus(); }
}

function setPlaying(shouldPlay, onPaused = snapToLatest) {
  isPlaying = shouldPlay;
  $('play').textContent = shouldPlay ? 'Pause' : 'Play';
  $('diagram').hidden = shouldPlay;
  if (!shouldPlay) { enqueue(onPaused); }
}

function snapToLatest() {
  if (run && displayedTime > run.recording.end - 2000) { displayedTime = run.recording.end; } // The newest that is known, and not a moment between two pictures.
  refreshView();
}

// After each change of what is shown that is not the mere course of time.
function refreshView() {
  if (!run) { return; }
  draw();
  history.replaceState(null, '', currentFragment());
  if (!isPlaying) { drawDiagram(); }
}

function currentFragment() {
  const hasViolation = run.recording.violation && displayedTime >= run.recording.end;
  const at = hasViolation ? ceilToMillisecond(displayedTime + 1) : ceilToMillisecond(displayedTime); // What happened at an instant is to be seen behind it.
  return urlFragment.format({ ...run, faults: run.faults.filter(fault => fault.at < at), at });
}

let diagramUrl;

function drawDiagram() {
  if (!run?.recording.frames.length) { return; }
  URL.revokeObjectURL(diagramUrl);
  diagramUrl = URL.createObjectURL(new Blob([diagram.draw(run.recording, displayedTime, $('diagram-span').value * 1e3)], { type: 'image/svg+xml' }));
  $('diagram').src = diagramUrl;
  $('diagram').hidden = isPlaying;
}

const renderList = (list, lines) => {
  lines.forEach((line, index) => {
    const item = list.children[index] ?? list.appendChild(document.createElement('li'));
    const text = `${(line.at / 1e6).toFixed(2)} s  ${line.text}`;
    if (item.textContent !== text) { item.textContent = text; }
  });
  while (list.children.length > lines.length) { list.lastChild.remove(); }
};

function draw() {
  const frame = run?.recording.frameAt(displayedTime);
  if (!frame) { return; }
  ring.drawMembers(frame, selectedMember);
  ring.drawLinks(run.cutsAt(displayedTime), selectedMember);
  ring.drawMessages(run.recording.inFlightAt(displayedTime), displayedTime);
  $('now').textContent = `${(displayedTime / 1e6).toFixed(3)} s`;
  $('timeline').max = Math.round(run.recording.end / 1e3);
  $('timeline').value = Math.round(displayedTime / 1e3);
  $('last-ids').textContent = Object.entries(frame.last).map(([name, id]) => `${name} ${id}`).join(' · ');
  renderList($('responses'), run.recording.latestEntries('responses', displayedTime, 7));
  const injectedFaults = run.faults.filter(fault => fault.at < displayedTime).map(({ at, spec }) => ({ at, text: `done: ${spec}` }));
  const events = [...run.recording.latestEntries('events', displayedTime, 7), ...injectedFaults].sort((one, other) => other.at - one.at).slice(0, 7);
  renderList($('events'), events);
  if ($('latest-event').textContent !== (events[0]?.text ?? '')) { $('latest-event').textContent = events[0]?.text ?? ''; }
  drawSelectedMember(frame);
  drawInvariants();
}

function drawSelectedMember(frame) {
  const member = frame.members[selectedMember - 1];
  $('selected-member').textContent = member ? `Member ${selectedMember}: ${member.status}` : 'Choose a member in the ring';
  $('member-state').textContent = member?.hash ? `term ${member.term}, state ${member.hash} after ${member.position} commands` : '';
  if (!member) { return; }
  const isRunning = member.status !== 'down';
  const isApplicable = { kill: isRunning, power: isRunning, start: !isRunning, freeze: isRunning && member.status !== 'frozen', thaw: member.status === 'frozen', lie: isRunning && member.disk !== 'lies', repair: member.disk || !member.clock };
  for (const button of $('member-actions').children) { button.hidden = !(isApplicable[button.dataset.fault] ?? true); }
  if (document.activeElement.dataset.fault && document.activeElement.hidden) { $('member-actions').querySelector(':not([hidden])').focus(); }
}

function drawInvariants() {
  const violation = displayedTime >= run.recording.end ? run.recording.violation : null;
  const items = [...$('invariants').children];
  const violatedItem = violation && (items.find(item => item.dataset.checkers.split(' ').includes(violation.checker)) ?? items.at(-1));
  items.forEach(item => item.classList.toggle('violated', item === violatedItem));
  const explanation = run.bug ? 'This machine is broken on purpose, and the promise with it.' : 'A promise is broken. The address of this page shows how: please send it to us.';
  const text = violation ? `${explanation} ${violation.message}.` : '';
  if ($('violation').textContent !== text) { $('violation').textContent = text; }
}

async function advance(elapsedMs) {
  if (!isPlaying || !run) { return; }
  const previousTime = displayedTime;
  const next = Math.min(playbackTarget?.at ?? Infinity, displayedTime + elapsedMs * 1e3 * (playbackTarget?.speed ?? Number($('speed').value)));
  if (next > run.recording.end && !run.isOver) { await run.runUntil(ceilToMillisecond(next)); }
  if (displayedTime !== previousTime) { return; } // Somebody looks back meanwhile.
  displayedTime = Math.min(next, run.recording.end);
  if (displayedTime === run.recording.end && run.isOver) {
    showNotice(run.recording.violation ? '' : 'Five minutes are over: look back, or begin another cluster.');
    setPlaying(false);
  }
}

let previousFrameTime;
async function tick(now) {
  const elapsedMs = Math.min(100, now - (previousFrameTime ?? now));
  previousFrameTime = now;
  if (isPlaying) {
    await enqueue(() => advance(elapsedMs));
    draw();
  }
  if (playbackTarget && (displayedTime >= playbackTarget.at || (run?.isOver && displayedTime >= run.recording.end))) {
    const { onReached } = playbackTarget;
    playbackTarget = undefined;
    setPlaying(false);
    onReached();
  }
  requestAnimationFrame(tick);
}

const playTo = at => new Promise(onReached => {
  if (displayedTime >= at) { displayedTime = Math.max(0, at - 300e3); } // Whoever played on sees that step again.
  playbackTarget = { at, speed: Math.max(0.02, (at - displayedTime) / tourStepDuration), onReached };
  setPlaying(true);
});

$('play').onclick = () => {
  if (!isPlaying && !playbackTarget) { leaveTour(); } // Whoever goes on alone needs no question any more.
  setPlaying(!isPlaying);
};
$('step').onclick = () => {
  if (!run) { return; }
  if (isPlaying) { setPlaying(false); }
  enqueue(async () => {
    let next;
    const limit = run.recording.end + 1e6; // With nobody left, nothing is sent any more.
    while ((next = run.recording.nextEvent(displayedTime)) === undefined && !run.isOver && run.recording.end < limit) { await run.runUntil(run.recording.end + 1000); }
    displayedTime = next ?? run.recording.end;
    refreshView();
  });
};
$('timeline').oninput = () => {
  displayedTime = Math.min(run?.recording.end ?? 0, $('timeline').value * 1e3);
  setPlaying(false, refreshView);
};
$('share').onclick = async () => {
  refreshView();
  try {
    await navigator.clipboard.writeText(location.href);
    showNotice('The address is copied.');
  } catch {
    showNotice('Copy the address from the top of your browser: it names this moment.');
  }
};
$('diagram-span').onchange = drawDiagram;
$('save').onclick = () => {
  drawDiagram();
  Object.assign(document.createElement('a'), { href: diagramUrl, download: 'ordo-space-time.svg' }).click();
};
$('member-actions').onclick = event => {
  if (!event.target.dataset.fault) { return; }
  inject(() => `${event.target.dataset.fault}-${selectedMember}`);
  $('ring').scrollIntoView({ block: 'nearest' }); // On a phone it had to make room for the buttons.
};
$('fault-panel').addEventListener('click', event => event.target.dataset.clusterFault && inject(() => event.target.dataset.clusterFault));

const restartRun = options => {
  latestRunId++;
  leaveTour();
  enqueue(() => startRun(options));
};
$('new-cluster').onsubmit = event => {
  event.preventDefault();
  restartRun({ seed: Number($('seed').value), members: Number($('member-count').value), faults: [], at: 0, bug: $('injected-bug').value });
};
addEventListener('hashchange', () => restartRun(urlFragment.parse(location.hash)));
addEventListener('keydown', event => {
  if (event.key === ' ' && event.target === document.body) {
    event.preventDefault();
    setPlaying(!isPlaying);
  }
});

$('speed').value = '0.05';
requestAnimationFrame(tick);
enqueue(() => startRun(urlFragment.parse(location.hash)));
enqueue(async () => {
  leaveTour = await tours.initialize(options => enqueue(() => startRun(options)), playTo);
  $('injected-bug').value = run?.bug ?? '';
});
