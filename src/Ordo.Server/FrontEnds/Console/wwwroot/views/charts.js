// Draws the member's recent metrics with uPlot, which index.html loads as a global.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { get } from '../api.js';
import { Card, html, loaded } from '../components.js';
import { formatCount } from '../format.js';
import { useQuery } from '../query.js';

const height = 190;
const minSpanSeconds = 120;
const compact = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });

const throughput = { title: 'Throughput', unit: 'per second', series: { ids: 'IDs', messages: 'Messages' } };
const latency = { title: 'Latency at this member', unit: 'ms', series: { p50Ms: 'p50', p99Ms: 'p99' } };

export function Charts() {
  const result = useQuery(signal => get('metrics/history', {}, signal), [], 5000);
  return loaded(
    result,
    history => html`
      <div class="columns">
        <${Chart} ...${throughput} history=${history} />
        <${Chart} ...${latency} history=${history} />
      </div>
    `,
  );
}

function Chart({ title, unit, series, history }) {
  const element = useRef();
  const plot = useRef();

  useLayoutEffect(() => {
    plot.current = new uPlot(createOptions(unit, Object.values(series)), [], element.current);
    const observer = new ResizeObserver(([entry]) => plot.current.setSize({ width: entry.contentRect.width, height }));
    observer.observe(element.current);
    return () => {
      observer.disconnect();
      plot.current.destroy();
    };
  }, []);

  useLayoutEffect(() => {
    // A sample for the present keeps the time axis valid while the history is still empty.
    const values = Object.keys(series).map(key => (history[key].length > 0 ? history[key] : [null]));
    const count = values[0].length;
    const times = values[0].map((_, index) => (Date.now() - (count - 1 - index) * history.intervalMs) / 1000);
    plot.current.setData([times, ...values]);
  }, [history]);

  return html`<${Card} title=${title}><div class="chart" ref=${element} /><//>`;
}

function createOptions(unit, labels) {
  // uPlot calls these functions at each redraw, so the colors follow the light or dark theme.
  const color = name => () => getComputedStyle(document.body).getPropertyValue(name);
  const axis = { stroke: color('--muted'), grid: { stroke: color('--border'), width: 1 }, ticks: { show: false } };
  const clock = seconds => new Date(seconds * 1000).toTimeString().slice(0, 8);

  // The legend shows the sample under the pointer, or else the latest one.
  const legend = format => (plot, _, series, index) => {
    const value = plot.data[series]?.at(index ?? -1) ?? null;
    return value === null ? '–' : format(value);
  };
  const timeRange = ({ data: [times = []] }) => [Math.min(times[0], times.at(-1) - minSpanSeconds), times.at(-1)];
  return {
    width: 200,
    height,
    padding: [8, 24, 0, 0],
    cursor: { y: false, drag: { x: false } },
    scales: { x: { range: timeRange }, y: { range: (plot, min, max) => [0, max * 1.1 || 1] } },
    axes: [
      { ...axis, size: 28, space: 80, values: (plot, ticks) => ticks.map(clock) },
      { ...axis, size: 44, label: unit, labelSize: 16, values: (plot, ticks) => ticks.map(compact.format) },
    ],
    series: [
      { label: 'Time', value: legend(clock) },
      ...labels.map((label, index) => ({
        label,
        width: 2,
        points: { size: 4 },
        stroke: color(['--accent', '--second-series'][index]),
        value: legend(formatCount),
      })),
    ],
  };
}
