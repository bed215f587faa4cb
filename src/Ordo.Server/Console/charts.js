// Draws the last hour as this member saw it: small charts of SVG that say in words what they show, too.

import { load, needsToken, onToken } from './api.js';

const leastShown = 30; // Samples, so that a member that has just started does not fill the width with one of them.
const byId = id => document.getElementById(id);
const number = new Intl.NumberFormat('en', { maximumSignificantDigits: 3, notation: 'compact' });
const clock = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit' });
const written = (value, unit) => value === null ? '–' : `${number.format(value)}${unit}`;
const atMost = values => Math.max(0, ...values.filter(value => value !== null));

const svg = (name, attributes) => {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  Object.entries(attributes).forEach(([key, value]) => element.setAttribute(key, value));
  return element;
};

// A chart is as wide as it has samples and 1 high; the page stretches it.
const show = (id, width, label, parts) => {
  const drawing = svg('svg', { viewBox: `0 0 ${width} 1`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label });
  drawing.append(...parts);
  byId(id).querySelector('.plot').replaceChildren(drawing);
};

// What stays the same, from one sample to another. Where a member did not run, or nobody asked for anything, there is nothing to show.
const runsOf = (values, isSame) => values.reduce((runs, value, at) => {
  const last = runs.at(-1);
  if (value === null) {
    return runs;
  }
  if (last?.until === at && isSame(last.value, value)) {
    last.until++;
  } else {
    runs.push({ value, from: at, until: at + 1 });
  }
  return runs;
}, []);

const linesOf = (values, heightOf, name, isFilled) => runsOf(values, () => true).flatMap(({ from, until }) => {
  const points = values.slice(from, until).map((value, at) => `${from + at} ${(1 - 0.96 * heightOf(value)).toFixed(4)}H${from + at + 1}`).join('L');
  const area = isFilled ? [svg('path', { d: `M${from} 1L${points}V1Z`, class: 'area' })] : [];
  return [...area, svg('path', { d: `M${points}`, class: name })];
});

const showRate = (id, name, values) => {
  const most = atMost(values);
  byId(id).querySelector('.most').textContent = most > 0 ? `up to ${written(most, '/s')}` : '';
  show(id, values.length, `${name}: ${written(values.at(-1), ' a second')} now, ${written(most, '')} at most.`, linesOf(values, value => most > 0 ? value / most : 0, 'line', true));
};

// Times are shown by their orders of magnitude: a pause of a second leaves the milliseconds of all others to be seen.
const showLatency = ({ p50Ms, p99Ms }) => {
  const [least, most] = [0.1, Math.max(10, atMost(p99Ms))];
  const heightOf = value => Math.max(0, Math.log(value / least) / Math.log(most / least));
  byId('latency').querySelector('.most').textContent = atMost(p99Ms) > 0 ? `up to ${written(atMost(p99Ms), ' ms')}` : '';
  show('latency', p50Ms.length, `Latency: half of the requests take ${written(p50Ms.at(-1), ' ms')} at most now, 99 of 100 take ${written(p99Ms.at(-1), ' ms')}.`,
    [...linesOf(p99Ms, heightOf, 'line slow', false), ...linesOf(p50Ms, heightOf, 'line', false)]);
};

const showLeaders = ({ leader, timeAt }) => {
  const reigns = runsOf(leader, (a, b) => a === b);
  const lanes = [...new Set(leader)].filter(id => id > 0).sort((a, b) => a - b);
  const height = Math.min(0.3, 0.6 / lanes.length);
  const figure = byId('who-led');
  figure.querySelector('.lanes').replaceChildren(...lanes.map(id => Object.assign(document.createElement('span'), { textContent: id })));
  const changes = reigns.filter(({ value }) => value > 0).length - 1;
  figure.querySelector('.most').textContent = changes > 0 ? `${changes} ${changes > 1 ? 'changes' : 'change'}` : '';
  show('who-led', leader.length, `Who led: ${reigns.slice(-10).map(({ value, from }) => `${value > 0 ? `member ${value}` : 'nobody'} from ${timeAt(from)}`).join(', ')}.`,
    reigns.map(({ value, from, until }) => svg('rect', value > 0
      ? { x: from, width: until - from, y: (lanes.indexOf(value) + 0.5) / lanes.length - height / 2, height, class: 'led' }
      : { x: from, width: until - from, y: 0, height: 1, class: 'nobody' })));
};

// The figures beside the names are those of now, or of the moment that somebody points at.
const tell = (hour, pointed) => {
  const at = pointed ?? hour.leader.length - 1;
  const say = (id, ...texts) => byId(id).querySelectorAll('.now').forEach((place, index) => { place.textContent = texts[index]; });
  say('ids', written(hour.ids[at], '/s'));
  say('messages', written(hour.messages[at], '/s'));
  say('latency', written(hour.p50Ms[at], ''), written(hour.p99Ms[at], ' ms'));
  say('who-led', hour.leader[at] ? `member ${hour.leader[at]}` : hour.leader[at] === 0 ? 'nobody' : '–');
  byId('moment').textContent = pointed === null ? `from ${hour.timeAt(0)}` : `at ${hour.timeAt(at)}`;
  byId('hour').classList.toggle('pointed', pointed !== null);
  byId('hour').style.setProperty('--at', `${100 * (at + 0.5) / hour.leader.length}%`);
};

let hour = null;

const draw = answer => {
  const missing = Array(Math.max(0, leastShown - answer.ids.length)).fill(null);
  const now = Date.now();
  hour = Object.fromEntries(['ids', 'messages', 'p50Ms', 'p99Ms', 'leader'].map(name => [name, [...missing, ...answer[name]]]));
  const count = hour.ids.length;
  hour.timeAt = at => clock.format(now - (count - at) * answer.everyMs);
  showRate('ids', 'Ids', hour.ids);
  showRate('messages', 'Messages', hour.messages);
  showLatency(hour);
  showLeaders(hour);
  tell(hour, null);
};

const point = ({ target, clientX }) => {
  const box = target.closest?.('.plot')?.getBoundingClientRect();
  if (hour) {
    tell(hour, box ? Math.min(hour.ids.length - 1, Math.max(0, Math.floor((clientX - box.left) / box.width * hour.ids.length))) : null);
  }
};

const refresh = async () => {
  try {
    if (!needsToken()) {
      draw(await load('status.json', { signal: AbortSignal.timeout(3000) }));
    }
  } catch {
    // The line at the top of the page shows the error.
  }
};

byId('hour').addEventListener('pointermove', point);
byId('hour').addEventListener('pointerleave', point);
document.addEventListener('visibilitychange', () => document.hidden || refresh());
onToken(refresh);
setInterval(() => document.hidden || refresh(), 10_000);
refresh();
