import * as address from './address.js';
import * as diagram from './diagram.js';
import { Ring } from './ring.js';
import { Run, longest } from './run.js';
import * as tours from './tours.js';

const firstShown = 1e6; // By then somebody leads.
const tourStep = 5e6; // So long a step of a tour takes, whatever passes in its world.

const $ = id => document.getElementById(id);
const later = at => Math.ceil(at / 1e3) * 1e3; // Addresses and faults stand on whole milliseconds.

let run;
let ring;
let shown = 0; // The instant on the page; it is before run.record.end when somebody looks back.
let plays = false;
let goal; // { at, speed, reached }: a tour plays up to there.
let chosen = 0;
let begun = 0; // A world that takes long to come to its moment gives way to the next one.
let leaveTour = () => {};
let queue = Promise.resolve(); // One change after the other.

const tell = text => { $('notice').textContent = text; };
const inTurn = work => (queue = queue.then(work).catch(problem => tell(problem.message)));

async function begin({ seed, members, faults, at, defect, build }) {
  const mine = ++begun;
  goal = undefined;
  plays = false;
  $('play').textContent = 'Play';
  $('seed').value = seed;
  $('machine').value = defect;
  tell(defect ? 'A machine that is broken on purpose is on its way. Beside the sources it must be built first, which takes half a minute.' : '');
  run = undefined;
  run = await Run.open({ seed, members, faults, defect });
  tell(build && build !== run.build ? `This address was made with build ${build}, and this is ${run.build}: it may go differently here.` : '');
  $('build').textContent = `Build ${run.build}${defect && `, with the defect ${defect}`}.`;
  ring = new Ring(members, { choose, toggleLine, cutOneWay });
  $('size').value = members;
  shown = 0;
  choose(0);
  const until = Math.min(at || firstShown, longest);
  while (run.record.end < until && !run.isOver && mine === begun) {
    const newest = run.record.end;
    await run.to(Math.min(until, newest + 500e3));
    shown = shown === newest ? run.record.end : shown; // Whoever looks back meanwhile stays there.
    draw();
  }
  play(!at && shown === run.record.end);
  if (!at) { history.replaceState(null, '', `#seed=${seed}&members=${members}${defect && `&defect=${defect}`}`); }
  return true;
}

const inject = pick => inTurn(async () => {
  if (!run || (run.isOver && shown >= run.record.end)) {
    tell('Nothing happens any more here: look back, and go on from a moment before.');
    return;
  }
  leaveTour();
  goal = undefined;
  await run.inject(pick(), shown > run.record.end - 2000 ? run.record.end : later(shown));
  shown = run.record.end;
  settle();
});

const isCut = (one, other) => run.cutsAt(shown).has(`${one}-${other}`);
const cutOneWay = (from, to) => inject(() => `mute-${from}-${to}`);

function toggleLine(one, other, oneWay) {
  if (oneWay) {
    if ([one, other].includes(chosen)) { cutOneWay(chosen, chosen === one ? other : one); } else { tell('Choose the member first that is not to be heard.'); }
  } else {
    inject(() => `${isCut(one, other) || isCut(other, one) ? 'join' : 'cut'}-${one}-${other}`);
  }
}

function choose(member, event) {
  chosen = member;
  $('verbs').hidden = !member;
  draw();
  if (member) { $('tools').scrollIntoView({ block: 'nearest' }); }
  if (event?.type === 'keydown') { $('verbs').querySelector(':not([hidden])').focus(); }
}

function play(does, then = halt) {
  plays = does;
  $('play').textContent = does ? 'Pause' : 'Play';
  $('diagram').hidden = does;
  if (!does) { inTurn(then); }
}

function halt() {
  if (run && shown > run.record.end - 2000) { shown = run.record.end; } // The newest that is known, and not a moment between two pictures.
  settle();
}

// After each change of what is shown that is not the mere course of time.
function settle() {
  if (!run) { return; }
  draw();
  history.replaceState(null, '', moment());
  if (!plays) { drawDiagram(); }
}

function moment() {
  const isBroken = run.record.broken && shown >= run.record.end;
  const at = isBroken ? later(shown + 1) : later(shown); // What happened at an instant is to be seen behind it.
  return address.write({ ...run, faults: run.faults.filter(fault => fault.at < at), at });
}

let picture;

function drawDiagram() {
  if (!run?.record.frames.length) { return; }
  URL.revokeObjectURL(picture);
  picture = URL.createObjectURL(new Blob([diagram.draw(run.record, shown, $('length').value * 1e3)], { type: 'image/svg+xml' }));
  $('diagram').src = picture;
  $('diagram').hidden = plays;
}

const write = (list, lines) => {
  lines.forEach((line, index) => {
    const item = list.children[index] ?? list.appendChild(document.createElement('li'));
    const text = `${(line.at / 1e6).toFixed(2)} s  ${line.text}`;
    if (item.textContent !== text) { item.textContent = text; }
  });
  while (list.children.length > lines.length) { list.lastChild.remove(); }
};

function draw() {
  const frame = run?.record.frameAt(shown);
  if (!frame) { return; }
  ring.members(frame, chosen);
  ring.cuts(run.cutsAt(shown), chosen);
  ring.messages(run.record.underWay(shown), shown);
  $('now').textContent = `${(shown / 1e6).toFixed(3)} s`;
  $('back').max = Math.round(run.record.end / 1e3);
  $('back').value = Math.round(shown / 1e3);
  $('last').textContent = Object.entries(frame.last).map(([name, id]) => `${name} ${id}`).join(' · ');
  write($('answers'), run.record.lines('answers', shown, 7));
  const done = run.faults.filter(fault => fault.at < shown).map(({ at, what }) => ({ at, text: `done: ${what}` }));
  const story = [...run.record.lines('story', shown, 7), ...done].sort((one, other) => other.at - one.at).slice(0, 7);
  write($('story'), story);
  if ($('latest').textContent !== (story[0]?.text ?? '')) { $('latest').textContent = story[0]?.text ?? ''; }
  drawChosen(frame);
  drawLamps();
}

function drawChosen(frame) {
  const member = frame.members[chosen - 1];
  $('chosen').textContent = member ? `Member ${chosen}: ${member.is}` : 'Choose a member in the ring';
  $('state').textContent = member?.hash ? `term ${member.term}, state ${member.hash} after ${member.position} commands` : '';
  if (!member) { return; }
  const runs = member.is !== 'down';
  const fits = { kill: runs, power: runs, start: !runs, freeze: runs && member.is !== 'frozen', thaw: member.is === 'frozen', lie: runs && member.disk !== 'lies', mend: member.disk || !member.clock };
  for (const verb of $('verbs').children) { verb.hidden = !(fits[verb.dataset.do] ?? true); }
  if (document.activeElement.dataset.do && document.activeElement.hidden) { $('verbs').querySelector(':not([hidden])').focus(); }
}

function drawLamps() {
  const broken = shown >= run.record.end ? run.record.broken : null;
  const lamps = [...$('lamps').children];
  const out = broken && (lamps.find(lamp => lamp.dataset.checkers.split(' ').includes(broken.checker)) ?? lamps.at(-1));
  lamps.forEach(lamp => lamp.classList.toggle('out', lamp === out));
  const why = run.defect ? 'This machine is broken on purpose, and the promise with it.' : 'A promise is broken. The address of this page shows how: please send it to us.';
  const text = broken ? `${why} ${broken.message}.` : '';
  if ($('broken').textContent !== text) { $('broken').textContent = text; }
}

async function advance(passed) {
  if (!plays || !run) { return; }
  const before = shown;
  const next = Math.min(goal?.at ?? Infinity, shown + passed * 1e3 * (goal?.speed ?? Number($('speed').value)));
  if (next > run.record.end && !run.isOver) { await run.to(later(next)); }
  if (shown !== before) { return; } // Somebody looks back meanwhile.
  shown = Math.min(next, run.record.end);
  if (shown === run.record.end && run.isOver) {
    tell(run.record.broken ? '' : 'Five minutes are over: look back, or begin another cluster.');
    play(false);
  }
}

let before;
async function tick(now) {
  const passed = Math.min(100, now - (before ?? now));
  before = now;
  if (plays) {
    await inTurn(() => advance(passed));
    draw();
  }
  if (goal && (shown >= goal.at || (run?.isOver && shown >= run.record.end))) {
    const { reached } = goal;
    goal = undefined;
    play(false);
    reached();
  }
  requestAnimationFrame(tick);
}

const playTo = at => new Promise(reached => {
  if (shown >= at) { shown = Math.max(0, at - 300e3); } // Whoever played on sees that step again.
  goal = { at, speed: Math.max(0.02, (at - shown) / tourStep), reached };
  play(true);
});

$('play').onclick = () => {
  if (!plays && !goal) { leaveTour(); } // Whoever goes on alone needs no question any more.
  play(!plays);
};
$('step').onclick = () => {
  if (!run) { return; }
  if (plays) { play(false); }
  inTurn(async () => {
    let next;
    const limit = run.record.end + 1e6; // With nobody left, nothing is sent any more.
    while ((next = run.record.nextEvent(shown)) === undefined && !run.isOver && run.record.end < limit) { await run.to(run.record.end + 1000); }
    shown = next ?? run.record.end;
    settle();
  });
};
$('back').oninput = () => {
  shown = Math.min(run?.record.end ?? 0, $('back').value * 1e3);
  play(false, settle);
};
$('share').onclick = async () => {
  settle();
  try {
    await navigator.clipboard.writeText(location.href);
    tell('The address is copied.');
  } catch {
    tell('Copy the address from the top of your browser: it names this moment.');
  }
};
$('length').onchange = drawDiagram;
$('save').onclick = () => {
  drawDiagram();
  Object.assign(document.createElement('a'), { href: picture, download: 'ordo-space-time.svg' }).click();
};
$('verbs').onclick = event => {
  if (!event.target.dataset.do) { return; }
  inject(() => `${event.target.dataset.do}-${chosen}`);
  $('ring').scrollIntoView({ block: 'nearest' }); // On a phone it had to make room for the buttons.
};
$('tools').addEventListener('click', event => event.target.dataset.all && inject(() => event.target.dataset.all));

const beginAnew = where => {
  begun++;
  leaveTour();
  inTurn(() => begin(where));
};
$('anew').onsubmit = event => {
  event.preventDefault();
  beginAnew({ seed: Number($('seed').value), members: Number($('size').value), faults: [], at: 0, defect: $('machine').value });
};
addEventListener('hashchange', () => beginAnew(address.read(location.hash)));
addEventListener('keydown', event => {
  if (event.key === ' ' && event.target === document.body) {
    event.preventDefault();
    play(!plays);
  }
});

$('speed').value = '0.05';
requestAnimationFrame(tick);
inTurn(() => begin(address.read(location.hash)));
inTurn(async () => {
  leaveTour = await tours.offer(where => inTurn(() => begin(where)), playTo);
  $('machine').value = run?.defect ?? '';
});
