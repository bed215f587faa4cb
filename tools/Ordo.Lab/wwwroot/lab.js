import * as urlFragment from './url-fragment.js';
import * as diagram from './diagram.js';
import { Ring } from './ring.js';
import { Run, maxDuration } from './run.js';
import * as tours from './tours.js';

const initialTime = 1e6; // A leader has usually been elected by this time.
const tourStepDuration = 5e6; // The real duration of a tour step, in microseconds.

const $ = id => document.getElementById(id);
const ceilToMillisecond = at => Math.ceil(at / 1e3) * 1e3; // URLs and faults use whole milliseconds.

let run;
let ring;
let displayedTime = 0; // This is before run.recording.end when the user has rewound.
let isPlaying = false;
let playbackTarget; // The { at, speed, onReached } of the current tour step.
let selectedMember = 0;
let latestRunId = 0; // A new run cancels one that is still fast-forwarding.
let leaveTour = () => {};
let queue = Promise.resolve(); // Serializes changes to the run.

const showNotice = text => {
  $('notice').textContent = text;
};
const enqueue = work => (queue = queue.then(work).catch(error => showNotice(error.message)));

async function startRun({ seed, members, faults, at, bug, build }) {
  const runId = ++latestRunId;
  playbackTarget = undefined;
  isPlaying = false;
  $('play').textContent = 'Play';
  $('seed').value = seed;
  $('injected-bug').value = bug;
  showNotice(
    bug
      ? 'Loading a build with an injected bug. In a source checkout it is compiled first, which takes about 30 seconds.'
      : '',
  );
  run = undefined;
  run = await Run.open({ seed, members, faults, bug });
  showNotice(
    build && build !== run.build
      ? `This link was created with build ${build}, but this is build ${run.build}. The run may differ.`
      : '',
  );
  $('build').textContent = `Build ${run.build}${bug && `, with the injected bug ${bug}`}.`;
  ring = new Ring(members, { selectMember, toggleLink, cutOneWay });
  $('member-count').value = members;
  displayedTime = 0;
  selectMember(0);
  const until = Math.min(at || initialTime, maxDuration);
  while (run.recording.end < until && !run.isOver && runId === latestRunId) {
    const newest = run.recording.end;
    await run.runUntil(Math.min(until, newest + 500e3));
    // Keep the displayed time if the user has rewound in the meantime.
    displayedTime = displayedTime === newest ? run.recording.end : displayedTime;
    draw();
  }
  setPlaying(!at && displayedTime === run.recording.end);
  if (!at) {
    history.replaceState(null, '', `#seed=${seed}&members=${members}${bug && `&bug=${bug}`}`);
  }
  return true;
}

const inject = getSpec =>
  enqueue(async () => {
    if (!run || (run.isOver && displayedTime >= run.recording.end)) {
      showNotice('The simulation has ended. Rewind to continue from an earlier moment.');
      return;
    }
    leaveTour();
    playbackTarget = undefined;
    await run.inject(
      getSpec(),
      displayedTime > run.recording.end - 2000 ? run.recording.end : ceilToMillisecond(displayedTime),
    );
    displayedTime = run.recording.end;
    refreshView();
  });

const isCut = (one, other) => run.cutsAt(displayedTime).has(`${one}-${other}`);
const cutOneWay = (from, to) => inject(() => `mute-${from}-${to}`);

function toggleLink(one, other, oneWay) {
  if (oneWay) {
    if ([one, other].includes(selectedMember)) {
      cutOneWay(selectedMember, selectedMember === one ? other : one);
    } else {
      showNotice('First select the member whose messages should be dropped.');
    }
  } else {
    inject(() => `${isCut(one, other) || isCut(other, one) ? 'join' : 'cut'}-${one}-${other}`);
  }
}

function selectMember(member, event) {
  selectedMember = member;
  $('member-actions').hidden = !member;
  draw();
  if (member) {
    $('fault-panel').scrollIntoView({ block: 'nearest' });
  }
  if (event?.type === 'keydown') {
    $('member-actions').querySelector(':not([hidden])').focus();
  }
}

function setPlaying(shouldPlay, onPaused = snapToLatest) {
  isPlaying = shouldPlay;
  $('play').textContent = shouldPlay ? 'Pause' : 'Play';
  $('diagram').hidden = shouldPlay;
  if (!shouldPlay) {
    enqueue(onPaused);
  }
}

function snapToLatest() {
  // Show the latest frame instead of a time between two frames.
  if (run && displayedTime > run.recording.end - 2000) {
    displayedTime = run.recording.end;
  }
  refreshView();
}

// Updates the page and the URL after any change other than normal playback.
function refreshView() {
  if (!run) {
    return;
  }
  draw();
  history.replaceState(null, '', currentFragment());
  if (!isPlaying) {
    drawDiagram();
  }
}

function currentFragment() {
  const hasViolation = run.recording.violation && displayedTime >= run.recording.end;
  // A run stops just before `at`, so the URL must point past the violation.
  const at = hasViolation ? ceilToMillisecond(displayedTime + 1) : ceilToMillisecond(displayedTime);
  return urlFragment.format({ ...run, faults: run.faults.filter(fault => fault.at < at), at });
}

let diagramUrl;

function drawDiagram() {
  if (!run?.recording.frames.length) {
    return;
  }
  URL.revokeObjectURL(diagramUrl);
  diagramUrl = URL.createObjectURL(
    new Blob([diagram.draw(run.recording, displayedTime, $('diagram-span').value * 1e3)], { type: 'image/svg+xml' }),
  );
  $('diagram').src = diagramUrl;
  $('diagram').hidden = isPlaying;
}

const renderList = (list, lines) => {
  lines.forEach((line, index) => {
    const item = list.children[index] ?? list.appendChild(document.createElement('li'));
    const text = `${(line.at / 1e6).toFixed(2)} s  ${line.text}`;
    if (item.textContent !== text) {
      item.textContent = text;
    }
  });
  while (list.children.length > lines.length) {
    list.lastChild.remove();
  }
};

function draw() {
  const frame = run?.recording.frameAt(displayedTime);
  if (!frame) {
    return;
  }
  ring.drawMembers(frame, selectedMember);
  ring.drawLinks(run.cutsAt(displayedTime), selectedMember);
  ring.drawMessages(run.recording.inFlightAt(displayedTime), displayedTime);
  $('now').textContent = `${(displayedTime / 1e6).toFixed(3)} s`;
  $('timeline').max = Math.round(run.recording.end / 1e3);
  $('timeline').value = Math.round(displayedTime / 1e3);
  $('last-ids').textContent = Object.entries(frame.last)
    .map(([name, id]) => `${name} ${id}`)
    .join(' · ');
  renderList($('responses'), run.recording.latestEntries('responses', displayedTime, 7));
  const injectedFaults = run.faults
    .filter(fault => fault.at < displayedTime)
    .map(({ at, spec }) => ({ at, text: `injected: ${spec}` }));
  const events = [...run.recording.latestEntries('events', displayedTime, 7), ...injectedFaults]
    .sort((one, other) => other.at - one.at)
    .slice(0, 7);
  renderList($('events'), events);
  if ($('latest-event').textContent !== (events[0]?.text ?? '')) {
    $('latest-event').textContent = events[0]?.text ?? '';
  }
  drawSelectedMember(frame);
  drawInvariants();
}

function drawSelectedMember(frame) {
  const member = frame.members[selectedMember - 1];
  $('selected-member').textContent = member
    ? `Member ${selectedMember}: ${member.status}`
    : 'Choose a member in the ring';
  $('member-state').textContent = member?.hash
    ? `term ${member.term}, state ${member.hash} after ${member.position} commands`
    : '';
  if (!member) {
    return;
  }
  const isRunning = member.status !== 'down';
  const isApplicable = {
    kill: isRunning,
    power: isRunning,
    start: !isRunning,
    freeze: isRunning && member.status !== 'frozen',
    thaw: member.status === 'frozen',
    lie: isRunning && member.disk !== 'lies',
    repair: member.disk || !member.clock,
  };
  for (const button of $('member-actions').children) {
    button.hidden = !(isApplicable[button.dataset.fault] ?? true);
  }
  if (document.activeElement.dataset.fault && document.activeElement.hidden) {
    $('member-actions').querySelector(':not([hidden])').focus();
  }
}

function drawInvariants() {
  const violation = displayedTime >= run.recording.end ? run.recording.violation : null;
  const items = [...$('invariants').children];
  const violatedItem =
    violation && (items.find(item => item.dataset.checkers.split(' ').includes(violation.checker)) ?? items.at(-1));
  items.forEach(item => item.classList.toggle('violated', item === violatedItem));
  const explanation = run.bug
    ? 'This build is broken on purpose, and its bug violated an invariant.'
    : 'An invariant was violated. Please report it with the URL of this page, which reproduces the failure.';
  const text = violation ? `${explanation} ${violation.message}.` : '';
  if ($('violation').textContent !== text) {
    $('violation').textContent = text;
  }
}

async function advance(elapsedMs) {
  if (!isPlaying || !run) {
    return;
  }
  const previousTime = displayedTime;
  const next = Math.min(
    playbackTarget?.at ?? Infinity,
    displayedTime + elapsedMs * 1e3 * (playbackTarget?.speed ?? Number($('speed').value)),
  );
  if (next > run.recording.end && !run.isOver) {
    await run.runUntil(ceilToMillisecond(next));
  }
  if (displayedTime !== previousTime) {
    return;
  } // The user has rewound in the meantime.
  displayedTime = Math.min(next, run.recording.end);
  if (displayedTime === run.recording.end && run.isOver) {
    showNotice(
      run.recording.violation
        ? ''
        : 'The simulation has reached its five-minute limit. Rewind, or create a new cluster.',
    );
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

const playTo = at =>
  new Promise(onReached => {
    // Replay the step if playback has already passed it.
    if (displayedTime >= at) {
      displayedTime = Math.max(0, at - 300e3);
    }
    playbackTarget = { at, speed: Math.max(0.02, (at - displayedTime) / tourStepDuration), onReached };
    setPlaying(true);
  });

$('play').onclick = () => {
  if (!isPlaying && !playbackTarget) {
    leaveTour();
  } // Manual playback ends the tour.
  setPlaying(!isPlaying);
};
$('step').onclick = () => {
  if (!run) {
    return;
  }
  if (isPlaying) {
    setPlaying(false);
  }
  enqueue(async () => {
    let next;
    const limit = run.recording.end + 1e6; // No message is ever sent if all members are down.
    while ((next = run.recording.nextEvent(displayedTime)) === undefined && !run.isOver && run.recording.end < limit) {
      await run.runUntil(run.recording.end + 1000);
    }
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
    showNotice('The link was copied.');
  } catch {
    showNotice('Could not copy the link. Copy it from the address bar instead.');
  }
};
$('diagram-span').onchange = drawDiagram;
$('save').onclick = () => {
  drawDiagram();
  Object.assign(document.createElement('a'), { href: diagramUrl, download: 'ordo-space-time.svg' }).click();
};
$('member-actions').onclick = event => {
  if (!event.target.dataset.fault) {
    return;
  }
  inject(() => `${event.target.dataset.fault}-${selectedMember}`);
  $('ring').scrollIntoView({ block: 'nearest' }); // On a phone, the ring was scrolled away to show the buttons.
};
$('fault-panel').addEventListener(
  'click',
  event => event.target.dataset.clusterFault && inject(() => event.target.dataset.clusterFault),
);

const restartRun = options => {
  latestRunId++;
  leaveTour();
  enqueue(() => startRun(options));
};
$('new-cluster').onsubmit = event => {
  event.preventDefault();
  restartRun({
    seed: Number($('seed').value),
    members: Number($('member-count').value),
    faults: [],
    at: 0,
    bug: $('injected-bug').value,
  });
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
