// Draws this member's metrics of the last hour as SVG charts, each with a label for screen readers.

import { getJson, needsToken, onTokenEntered } from './api.js';

const minSamples = 30; // A shorter history is padded, so that one sample does not fill the chart.
const byId = id => document.getElementById(id);
const numberFormat = new Intl.NumberFormat('en', { maximumSignificantDigits: 3, notation: 'compact' });
const timeFormat = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit' });
const formatValue = (value, unit) => (value === null ? '–' : `${numberFormat.format(value)}${unit}`);
const maxValue = values => Math.max(0, ...values.filter(value => value !== null));

const createSvgElement = (name, attributes) => {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  Object.entries(attributes).forEach(([key, value]) => element.setAttribute(key, value));
  return element;
};

// The view box is one unit high and one unit wide per sample. CSS stretches it.
const renderChart = (id, width, label, shapes) => {
  const chart = createSvgElement('svg', {
    viewBox: `0 0 ${width} 1`,
    preserveAspectRatio: 'none',
    role: 'img',
    'aria-label': label,
  });
  chart.append(...shapes);
  byId(id).querySelector('.plot').replaceChildren(chart);
};

// Groups adjacent matching samples into runs. A null sample has no data and ends the run.
const groupRuns = (values, isSame) =>
  values.reduce((runs, value, index) => {
    const last = runs.at(-1);
    if (value === null) {
      return runs;
    }
    if (last?.end === index && isSame(last.value, value)) {
      last.end++;
    } else {
      runs.push({ value, start: index, end: index + 1 });
    }
    return runs;
  }, []);

const createLinePaths = (values, scale, className, isFilled) =>
  groupRuns(values, () => true).flatMap(({ start, end }) => {
    const points = values
      .slice(start, end)
      .map((value, index) => `${start + index} ${(1 - 0.96 * scale(value)).toFixed(4)}H${start + index + 1}`)
      .join('L');
    const area = isFilled ? [createSvgElement('path', { d: `M${start} 1L${points}V1Z`, class: 'area' })] : [];
    return [...area, createSvgElement('path', { d: `M${points}`, class: className })];
  });

const renderRateChart = (id, name, values) => {
  const max = maxValue(values);
  byId(id).querySelector('.summary').textContent = max > 0 ? `up to ${formatValue(max, '/s')}` : '';
  renderChart(
    id,
    values.length,
    `${name}: ${formatValue(values.at(-1), ' per second')} now, ${formatValue(max, '')} at most.`,
    createLinePaths(values, value => (max > 0 ? value / max : 0), 'line', true),
  );
};

// The scale is logarithmic, so that a spike does not hide the normal latencies.
const renderLatencyChart = ({ p50Ms, p99Ms }) => {
  const [min, max] = [0.1, Math.max(10, maxValue(p99Ms))];
  const scale = value => Math.max(0, Math.log(value / min) / Math.log(max / min));
  byId('latency').querySelector('.summary').textContent =
    maxValue(p99Ms) > 0 ? `up to ${formatValue(maxValue(p99Ms), ' ms')}` : '';
  renderChart(
    'latency',
    p50Ms.length,
    `Latency: the median is ${formatValue(p50Ms.at(-1), ' ms')}, and the 99th percentile is ${formatValue(p99Ms.at(-1), ' ms')}.`,
    [...createLinePaths(p99Ms, scale, 'line p99', false), ...createLinePaths(p50Ms, scale, 'line', false)],
  );
};

const renderLeaderChart = ({ leader, formatSampleTime }) => {
  const leaderRuns = groupRuns(leader, (a, b) => a === b);
  const memberIds = [...new Set(leader)].filter(id => id > 0).sort((a, b) => a - b);
  const height = Math.min(0.3, 0.6 / memberIds.length);
  const figure = byId('leadership');
  figure
    .querySelector('.member-labels')
    .replaceChildren(...memberIds.map(id => Object.assign(document.createElement('span'), { textContent: id })));
  const changes = leaderRuns.filter(({ value }) => value > 0).length - 1;
  figure.querySelector('.summary').textContent = changes > 0 ? `${changes} ${changes > 1 ? 'changes' : 'change'}` : '';
  renderChart(
    'leadership',
    leader.length,
    `Leaders: ${leaderRuns
      .slice(-10)
      .map(({ value, start }) => `${value > 0 ? `member ${value}` : 'no leader'} from ${formatSampleTime(start)}`)
      .join(', ')}.`,
    leaderRuns.map(({ value, start, end }) =>
      createSvgElement(
        'rect',
        value > 0
          ? {
              x: start,
              width: end - start,
              y: (memberIds.indexOf(value) + 0.5) / memberIds.length - height / 2,
              height,
              class: 'has-leader',
            }
          : { x: start, width: end - start, y: 0, height: 1, class: 'no-leader' },
      ),
    ),
  );
};

// Shows the values of the sample under the pointer, or else of the latest sample.
const renderValues = (series, hoveredIndex) => {
  const index = hoveredIndex ?? series.leader.length - 1;
  const setValues = (id, ...texts) =>
    byId(id)
      .querySelectorAll('.value')
      .forEach((element, position) => {
        element.textContent = texts[position];
      });
  setValues('ids', formatValue(series.ids[index], '/s'));
  setValues('messages', formatValue(series.messages[index], '/s'));
  setValues('latency', formatValue(series.p50Ms[index], ''), formatValue(series.p99Ms[index], ' ms'));
  setValues(
    'leadership',
    series.leader[index] ? `member ${series.leader[index]}` : series.leader[index] === 0 ? 'no leader' : '–',
  );
  byId('time-label').textContent =
    hoveredIndex === null ? `from ${series.formatSampleTime(0)}` : `at ${series.formatSampleTime(index)}`;
  byId('history').classList.toggle('hovered', hoveredIndex !== null);
  byId('history').style.setProperty('--cursor-x', `${(100 * (index + 0.5)) / series.leader.length}%`);
};

let series = null;

const renderCharts = response => {
  const padding = Array(Math.max(0, minSamples - response.ids.length)).fill(null);
  const now = Date.now();
  series = Object.fromEntries(
    ['ids', 'messages', 'p50Ms', 'p99Ms', 'leader'].map(name => [name, [...padding, ...response[name]]]),
  );
  const count = series.ids.length;
  series.formatSampleTime = index => timeFormat.format(now - (count - index) * response.intervalMs);
  renderRateChart('ids', 'IDs', series.ids);
  renderRateChart('messages', 'Messages', series.messages);
  renderLatencyChart(series);
  renderLeaderChart(series);
  renderValues(series, null);
};

const handlePointer = ({ target, clientX }) => {
  const box = target.closest?.('.plot')?.getBoundingClientRect();
  if (series) {
    renderValues(
      series,
      box
        ? Math.min(
            series.ids.length - 1,
            Math.max(0, Math.floor(((clientX - box.left) / box.width) * series.ids.length)),
          )
        : null,
    );
  }
};

const refresh = async () => {
  try {
    if (!needsToken()) {
      renderCharts(await getJson('status.json', { signal: AbortSignal.timeout(3000) }));
    }
  } catch {
    // The line at the top of the page shows the error.
  }
};

byId('history').addEventListener('pointermove', handlePointer);
byId('history').addEventListener('pointerleave', handlePointer);
document.addEventListener('visibilitychange', () => document.hidden || refresh());
onTokenEntered(refresh);
setInterval(() => document.hidden || refresh(), 10_000);
refresh();
