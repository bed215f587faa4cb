// Draws the members in a ring, the lines between them, and the messages on their way.

const center = { x: 300, y: 285 };
const ringRadius = 200;
const memberRadius = 52;
const crossPosition = 0.3; // The position of the cross that marks a one-way cut, as a fraction of the line.

const createSvgElement = (name, attributes, parent) => {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  Object.entries(attributes).forEach(([key, value]) => element.setAttribute(key, value));
  parent?.append(element);
  return element;
};

const createButton = (parent, onActivate) => {
  const group = createSvgElement('g', { role: 'button', tabindex: 0 }, parent);
  group.addEventListener('click', onActivate);
  group.addEventListener('keydown', event => {
    if (event.key === 'Enter' || event.key === ' ') {
      event.preventDefault();
      event.stopPropagation();
      onActivate(event);
    }
  });
  return group;
};

export class Ring {
  #positions;
  #members;
  #links = new Map();
  #dots = [];
  #layer = document.getElementById('messages');

  // The callbacks `selectMember(member, event)`, `toggleLink(one, other, oneWay)` and `cutOneWay(from, to)` handle
  // clicks, keys and drags.
  constructor(count, { selectMember, toggleLink, cutOneWay }) {
    this.#positions = Array.from({ length: count }, (_, number) => {
      const angle = (2 * Math.PI * number) / count - Math.PI / 2;
      return { x: center.x + ringRadius * Math.cos(angle), y: center.y + ringRadius * Math.sin(angle) };
    });
    const links = document.getElementById('links');
    const members = document.getElementById('members');
    [links, members, this.#layer].forEach(layer => layer.replaceChildren());
    for (let one = 1; one <= count; one++) {
      for (let other = one + 1; other <= count; other++) {
        const [a, b] = [this.#positions[one - 1], this.#positions[other - 1]];
        const endpoints = { x1: a.x, y1: a.y, x2: b.x, y2: b.y };
        const group = createButton(links, ({ shiftKey }) => toggleLink(one, other, shiftKey));
        createSvgElement('line', endpoints, group);
        createSvgElement('line', { ...endpoints, class: 'hit-area' }, group);
        const crosses = [
          [a, b],
          [b, a],
        ].map(([from, to]) => {
          const cross = createSvgElement(
            'text',
            { x: to.x + (from.x - to.x) * crossPosition, y: to.y + (from.y - to.y) * crossPosition + 8 },
            group,
          );
          cross.textContent = '✕';
          return cross;
        });
        this.#links.set(`${one}-${other}`, { group, crosses });
      }
    }
    this.#members = this.#positions.map((position, index) => {
      const group = createButton(members, event => selectMember(index + 1, event));
      group.setAttribute('transform', `translate(${position.x} ${position.y})`);
      createSvgElement('circle', { r: memberRadius }, group);
      const labels = [
        ['name', -16],
        ['role', 2],
        ['term', 18],
        ['log', 34],
        ['fault', 70],
      ].map(([name, y]) => createSvgElement('text', { class: name, y }, group));
      labels[0].textContent = index + 1;
      return { group, labels };
    });
    this.#enableDragToCut(cutOneWay);
  }

  // Lets the user drag from one member to another to cut that direction.
  #enableDragToCut(cutOneWay) {
    const svg = this.#layer.ownerSVGElement;
    const toSvgPoint = event =>
      new DOMPoint(event.clientX, event.clientY).matrixTransform(svg.getScreenCTM().inverse());
    this.#members.forEach(({ group }, index) => {
      // Prevent the page from scrolling during the drag.
      group.addEventListener('touchmove', event => event.preventDefault(), { passive: false });
      group.onpointerdown = down => {
        if (!down.isPrimary || down.button) {
          return;
        }
        const { x, y } = this.#positions[index];
        const line = createSvgElement(
          'line',
          { x1: x, y1: y, x2: x, y2: y, class: 'drag-line' },
          this.#layer.parentNode,
        );
        const dragController = new AbortController();
        const endDrag = () => {
          dragController.abort();
          line.remove();
        };
        const { signal } = dragController;
        addEventListener(
          'pointermove',
          event => {
            const { x: x2, y: y2 } = toSvgPoint(event);
            line.setAttribute('x2', x2);
            line.setAttribute('y2', y2);
          },
          { signal },
        );
        addEventListener('pointercancel', endDrag, { signal });
        addEventListener(
          'pointerup',
          event => {
            endDrag();
            const point = toSvgPoint(event);
            const to = this.#positions.findIndex(
              other => Math.hypot(other.x - point.x, other.y - point.y) < memberRadius,
            );
            if (to >= 0 && to !== index) {
              cutOneWay(index + 1, to + 1);
            }
          },
          { signal },
        );
      };
    });
  }

  drawMembers(frame, selectedMember) {
    frame.members.forEach((member, index) => {
      const { group, labels } = this.#members[index];
      group.setAttribute('class', `${member.status}${index + 1 === selectedMember ? ' selected' : ''}`);
      labels[1].textContent = member.status;
      labels[2].textContent = member.term ? `term ${member.term}` : '';
      labels[3].textContent = member.term
        ? `log ${member.applied}${member.last > member.applied ? `+${member.last - member.applied}` : ''}`
        : '';
      labels[4].textContent = [member.disk && `disk ${member.disk}`, member.clock ? '' : 'clock wrong']
        .filter(Boolean)
        .join(', ');
      const label = `Member ${index + 1}, ${member.status}${member.term ? ` in term ${member.term}` : ''}`;
      if (group.getAttribute('aria-label') !== label) {
        group.setAttribute('aria-label', label);
      }
    });
  }

  // `cuts` contains the blocked directions. There are up to 21 lines, so only those of the selected member are in the
  // tab order.
  drawLinks(cuts, selectedMember) {
    this.#links.forEach(({ group, crosses }, name) => {
      const [one, other] = name.split('-');
      const lost = [cuts.has(name), cuts.has(`${other}-${one}`)];
      const status = lost[0] && lost[1] ? 'cut' : lost[0] || lost[1] ? 'one-way' : '';
      group.setAttribute('class', status);
      crosses.forEach((cross, direction) =>
        cross.setAttribute('visibility', status === 'one-way' && lost[direction] ? 'visible' : 'hidden'),
      );
      group.setAttribute('tabindex', [one, other].includes(String(selectedMember)) ? 0 : -1);
      const [from, to] = lost[0] ? [one, other] : [other, one];
      const label =
        { cut: 'cut; reconnect it', 'one-way': `nothing from ${from} reaches ${to}; reconnect it` }[status] ?? 'cut it';
      group.setAttribute('aria-label', `Line between ${one} and ${other}: ${label}`);
    });
  }

  drawMessages(inFlight, at) {
    while (this.#dots.length < inFlight.length) {
      this.#dots.push(createSvgElement('circle', {}, this.#layer));
    }
    this.#dots.forEach((dot, index) => {
      const message = inFlight[index];
      if (!message) {
        dot.setAttribute('visibility', 'hidden');
        return;
      }
      const [from, to] = [this.#positions[message.from - 1], this.#positions[message.to - 1]];
      const progress = message.arrivesAt
        ? (at - message.at) / (message.arrivesAt - message.at)
        : ((at - message.at) / 8000) * 0.5;
      const length = Math.hypot(to.x - from.x, to.y - from.y);
      const sideOffset = 5 / length; // Keeps messages in opposite directions from overlapping.
      dot.setAttribute('visibility', 'visible');
      dot.setAttribute('class', message.arrivesAt ? message.kind : `${message.kind} lost`);
      dot.setAttribute('cx', from.x + (to.x - from.x) * progress - (to.y - from.y) * sideOffset);
      dot.setAttribute('cy', from.y + (to.y - from.y) * progress + (to.x - from.x) * sideOffset);
    });
  }
}
