// Draws a run as a space-time diagram (Lamport, 1978). Each process is a vertical line, each step is a row, and each
// message is an arrow. Step.cs describes the steps. Text is never measured, so every browser creates the same SVG.

const timeColumnWidth = 70;
const lineHeight = 13;
const characterWidth = 6.2;
const maxLabelLength = 44;
const [black, gray, red, green] = ['#1c2330', '#667085', '#b42318', '#14783c'];
const messageColors = ['#2457d6', '#9a5b00', '#7a3fb5', '#0e7490', '#be185d', '#4d7c0f'];
const messageNames = []; // A name has the same color in all runs.

const escapeText = text => `${text}`.replace(/[&<>"]/g, character => `&#${character.charCodeAt(0)};`);
const shorten = text => (text.length > maxLabelLength ? `${text.slice(0, maxLabelLength - 1)}…` : text);

function element(name, attributes, content = '') {
  const format = value => (typeof value === 'number' ? Math.round(value) : escapeText(value));
  const pairs = Object.entries(attributes).map(([key, value]) => ` ${key}="${format(value)}"`);
  return `<${name}${pairs.join('')}>${content}</${name}>`;
}

const text = (x, y, content, attributes = {}) => element('text', { x, y, ...attributes }, escapeText(content));

// Gives each step its index, the items of the state that it has changed, and the state of all processes after it.
function analyze(run) {
  let states = {};
  for (const [index, step] of run.steps.entries()) {
    const before = step.kind === 'Start' ? [] : (states[step.process] ?? []);
    step.index = index;
    step.hasArrow = step.message?.sentIn >= run.firstShownStep;
    if (step.hasArrow && !step.message.isHeartbeat && !messageNames.includes(step.message.name)) {
      messageNames.push(step.message.name);
    }
    step.changes = (step.state ?? []).filter(item => !before.includes(item));
    if (step.state || step.kind === 'Crash') {
      states = { ...states, [step.process]: step.state };
    }
    step.states = states; // A process without a state is down.
  }
  run.startTime = run.firstShownStep > 0 ? run.steps[run.firstShownStep].microseconds : 0;
}

// Returns the rows of a run. A hidden heartbeat is still drawn if it changes the receiver's state or causes a message
// that is drawn, because that effect would otherwise have no cause. The steps are therefore examined last to first.
function selectRows(run, showsHeartbeats) {
  const rows = [];
  const senders = new Set();
  for (const step of run.steps.slice(run.firstShownStep).reverse()) {
    const { kind, message, changes, index } = step;
    const isRoutine = message ? message.isHeartbeat : kind === 'Timer' || kind === 'Disconnect';
    const mayHaveFailed = index === run.steps.length - 2 && run.steps.at(-1).kind === 'Note';
    if (showsHeartbeats || !isRoutine || changes.length > 0 || senders.has(index) || mayHaveFailed) {
      rows.push(step);
      senders.add(message?.sentIn);
    }
  }
  return rows.reverse();
}

class Diagram {
  // `rows` may be any consecutive part of the run's rows.
  constructor(run, rows) {
    this.run = run;
    this.rows = rows;
    this.columnWidth = Math.max(135, 820 / run.processes.length);
    this.width = timeColumnWidth + this.columnWidth * run.processes.length;
    this.height = 8;
    this.boxes = new Map(rows.map(row => [row.index, this.#placeBox(row)]));
  }

  // Returns the names of the processes, which stay in view while the rows scroll.
  drawHeader() {
    return this.#wrap(24, this.#drawNames(16), { 'aria-hidden': true });
  }

  // Returns the rows. Those after the current step are faint, and so are the messages that have not arrived yet.
  drawBody(currentIndex) {
    const { y, height } = this.boxes.get(currentIndex);
    const highlight = {
      id: 'current',
      y: y - height / 2 - 3,
      width: this.width,
      height: height + 6,
      fill: '#dfe8fd',
    };
    const content = element('rect', highlight) + this.#drawRows(currentIndex);
    return this.#wrap(this.height + 8, content, { role: 'img', 'aria-label': this.run.title });
  }

  // Returns a picture that can stand alone. It has a title, the initial states and the number of messages.
  drawPicture() {
    const states = this.run.steps[this.rows[0].index - 1]?.states ?? {};
    const initialItems = this.run.processes.flatMap(({ number }) =>
      (states[number] ?? []).map((item, line) => text(this.#x(number), 62 + line * lineHeight, item, { fill: gray })),
    );
    const top = 54 + lineHeight * Math.max(0, ...Object.values(states).map(state => state?.length ?? 0));
    const footer = this.countMessages(this.rows.at(-1).index).match(/\S.{0,120}(?= |$)/g);
    const parts = [
      text(this.width / 2, 22, this.run.title, { 'font-size': 16, 'font-weight': 'bold' }),
      this.#drawNames(46) + initialItems.join(''),
      element('g', { transform: `translate(0 ${top})` }, this.#drawRows(Infinity)),
      ...footer.map((line, index) =>
        text(this.width / 2, top + this.height + 22 + 16 * index, line, { 'font-size': 12 }),
      ),
    ];
    return `${this.#wrap(top + this.height + 18 + 16 * footer.length, parts.join(''))}\n`;
  }

  // Counts the messages between different servers that have arrived or been lost up to a step.
  countMessages(lastIndex) {
    const counts = new Map();
    for (const { message, process, kind } of this.run.steps.slice(this.run.firstShownStep, lastIndex + 1)) {
      const sender = this.run.steps[message?.sentIn];
      if (
        sender &&
        !message.isHeartbeat &&
        sender.kind !== 'Request' &&
        kind !== 'Response' &&
        sender.process !== process
      ) {
        counts.set(message.name, (counts.get(message.name) ?? 0) + 1);
      }
    }
    const total = [...counts.values()].reduce((sum, count) => sum + count, 0);
    const parts = [...counts].map(([name, count]) => `${count}\u00a0${name}`);
    return `Messages between servers, without heartbeats: ${total}${total ? ` (${parts.join(', ')})` : ''}`;
  }

  #x(process) {
    const column = this.run.processes.findIndex(({ number }) => number === process);
    return column < 0 ? this.width / 2 : timeColumnWidth + this.columnWidth * (column + 0.5);
  }

  // A row's box is on its process's line, and shows the change of state. A row without any text has a dot instead.
  #placeBox(row) {
    const hasOwnText = ['Crash', 'Fault', 'Request', 'Response', 'Note'].includes(row.kind);
    const lines = hasOwnText ? [row.text] : row.changes;
    const wrapped =
      row.kind === 'Note' ? lines.flatMap(line => line.match(/\S.{0,120}(?=\s|$)|\S+/g)) : lines.map(shorten);
    const width = wrapped.length ? 12 + characterWidth * Math.max(...wrapped.map(line => line.length)) : 6;
    const height = 4 + lineHeight * Math.max(1, wrapped.length);
    this.height += height + 12;
    return { x: this.#x(row.process), y: this.height - 3 - height / 2, width, height, lines: wrapped };
  }

  #wrap(height, content, attributes = {}) {
    const size = { xmlns: 'http://www.w3.org/2000/svg', viewBox: `0 0 ${Math.round(this.width)} ${height}` };
    const font = {
      'font-family': 'Arial, Helvetica, sans-serif',
      'font-size': 11,
      'text-anchor': 'middle',
      fill: black,
    };
    const background = element('rect', { width: this.width, height, fill: '#fff' });
    return element('svg', { ...size, ...font, ...attributes }, background + content);
  }

  #drawNames(y) {
    const style = { 'font-size': 13, 'font-weight': 'bold' };
    return this.run.processes.map(({ number, name }) => text(this.#x(number), y, name, style)).join('');
  }

  #drawRows(currentIndex) {
    const group = (row, opacity, content) =>
      currentIndex === Infinity ? content : element('g', { 'data-step': row.index, opacity }, content);
    const arrows = this.rows
      .filter(row => row.hasArrow)
      .map(row =>
        group(row, row.message.sentIn <= currentIndex ? '1' : '0.15', this.#drawArrow(row, row.index > currentIndex)),
      );
    const boxes = this.rows.map(row => group(row, row.index <= currentIndex ? '1' : '0.25', this.#drawRow(row)));
    return [...this.run.processes.map(({ number }) => this.#drawLine(number)), ...arrows, ...boxes].join('');
  }

  // The line of a process is interrupted while the process is down.
  #drawLine(process) {
    const isUp = step => process < 0 || Boolean(step?.states[process]);
    let wasUp = isUp(this.run.steps[this.rows[0].index - 1]);
    let path = `M${Math.round(this.#x(process))} 0`;
    const moveTo = y => (wasUp ? `V${Math.round(y)}` : `M${Math.round(this.#x(process))} ${Math.round(y)}`);
    for (const row of this.rows.filter(row => row.process === process && ['Start', 'Crash'].includes(row.kind))) {
      path += moveTo(this.boxes.get(row.index).y);
      wasUp = isUp(row);
    }
    return element('path', { d: path + moveTo(this.height), stroke: '#c3cad6', 'stroke-width': 2 });
  }

  #getColor({ kind, message }) {
    if (kind === 'Loss' || kind === 'Crash' || kind === 'Fault') {
      return red;
    }
    if (kind === 'Request' || kind === 'Response' || this.run.steps[message?.sentIn]?.kind === 'Request') {
      return green;
    }
    const nameIndex = messageNames.indexOf(message?.name);
    return nameIndex < 0 || message.isHeartbeat ? gray : messageColors[nameIndex % messageColors.length];
  }

  // Returns -1 if a row's message comes from the left. A label is on that side, because the arrow ends there.
  #getSide(row) {
    const isLastColumn = row.process === this.run.processes.at(-1).number;
    const sender = row.hasArrow ? this.run.steps[row.message.sentIn].process : row.process;
    return sender < row.process || (sender === row.process && isLastColumn) ? -1 : 1;
  }

  #drawArrow(row, isOnItsWay) {
    const target = this.boxes.get(row.index);
    const sender = this.run.steps[row.message.sentIn];
    const source = this.boxes.get(sender.index) ?? { x: this.#x(sender.process), y: -200, width: 0 };
    const side = this.#getSide(row);
    const isToSelf = sender.process === row.process;
    const start = [source.x + ((isToSelf ? side : -side) * source.width) / 2, source.y + 2];
    const end = [target.x + (side * target.width) / 2, target.y - (target.lines.length ? 3 : 1)];

    // An arrow that passes another process stays level at first, so that it does not run through that process's step.
    const bend = Math.abs(source.x - target.x) > 1.5 * this.columnWidth ? 0.7 * (end[0] - start[0]) : 0;
    const control = [
      isToSelf ? source.x + side * (Math.max(source.width, target.width) / 2 + 30) : start[0] + bend,
      start[1],
    ];
    const angle = Math.atan2(end[1] - control[1], end[0] - control[0]);
    const corners = [-0.35, 0.35].map(turn => [
      end[0] - 9 * Math.cos(angle + turn),
      end[1] - 9 * Math.sin(angle + turn),
    ]);
    const points = (...list) => list.flat().map(Math.round).join(' ');
    const color = this.#getColor(row);
    const dashes = row.kind === 'Loss' ? { 'stroke-dasharray': '4 3' } : {};
    const line = element('path', {
      d: `M${points(start)}Q${points(control, end)}`,
      stroke: color,
      fill: 'none',
      ...dashes,
    });
    return row.kind === 'Loss' || isOnItsWay
      ? line
      : line + element('path', { d: `M${points(end, ...corners)}z`, fill: color });
  }

  #drawRow(row) {
    const { x, y, width, height, lines } = this.boxes.get(row.index);
    const color = this.#getColor(row);
    const milliseconds = (row.microseconds - this.run.startTime) / 1000;
    const parts = [
      text(timeColumnWidth - 8, y + 4, `${milliseconds.toFixed(1)} ms`, {
        'text-anchor': 'end',
        fill: gray,
        'font-size': 10,
      }),
    ];
    const isState = lines.length > 0 && row.changes.length > 0;
    if (lines.length > 0) {
      const fill = isState ? '#f6f7f9' : ({ [red]: '#fde8e6', [green]: '#e3f6ea' }[color] ?? '#fff');
      const frame = { x: x - width / 2, y: y - height / 2, width, height, rx: 4 };
      parts.push(element('rect', { ...frame, fill, 'fill-opacity': '0.8', stroke: isState ? gray : color }));
      parts.push(...lines.map((line, index) => text(x, y - height / 2 + lineHeight * (index + 1) - 1, line)));
    } else {
      parts.push(
        row.kind === 'Loss'
          ? text(x, y + 5, '×', { fill: red, 'font-size': 18 })
          : element('circle', { cx: x, cy: y, r: 3 }),
      );
    }
    if (isState || lines.length === 0) {
      const side = this.#getSide(row);
      const halo = { stroke: '#fff', 'stroke-width': 3, 'paint-order': 'stroke' };
      const style = { fill: color, 'text-anchor': side < 0 ? 'end' : 'start', ...halo };
      parts.push(text(x + side * (width / 2 + 10), y - (lines.length ? 11 : 8), shorten(row.text), style));
    }
    return parts.join('');
  }
}
