// Draws the members in a ring, the lines between them, and the messages on their way.

const centre = { x: 300, y: 285 };
const distance = 200;
const size = 52;
const nearEnd = 0.3; // There stands the cross of a way on which everything is lost.

const svg = (name, attributes, parent) => {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  Object.entries(attributes).forEach(([key, value]) => element.setAttribute(key, value));
  parent?.append(element);
  return element;
};

const button = (parent, act) => {
  const group = svg('g', { role: 'button', tabindex: 0 }, parent);
  group.addEventListener('click', act);
  group.addEventListener('keydown', event => {
    if (event.key === 'Enter' || event.key === ' ') {
      event.preventDefault();
      event.stopPropagation();
      act(event);
    }
  });
  return group;
};

export class Ring {
  #places;
  #members;
  #links = new Map();
  #dots = [];
  #layer = document.getElementById('messages');

  // `choose(member, event)`, `toggleLine(one, other, oneWay)` and `cutOneWay(from, to)` are what clicks, keys and drawn lines do.
  constructor(count, { choose, toggleLine, cutOneWay }) {
    this.#places = Array.from({ length: count }, (_, number) => {
      const angle = (2 * Math.PI * number) / count - Math.PI / 2;
      return { x: centre.x + distance * Math.cos(angle), y: centre.y + distance * Math.sin(angle) };
    });
    const links = document.getElementById('links');
    const members = document.getElementById('members');
    [links, members, this.#layer].forEach(layer => layer.replaceChildren());
    for (let one = 1; one <= count; one++) {
      for (let other = one + 1; other <= count; other++) {
        const [a, b] = [this.#places[one - 1], this.#places[other - 1]];
        const ends = { x1: a.x, y1: a.y, x2: b.x, y2: b.y };
        const group = button(links, ({ shiftKey }) => toggleLine(one, other, shiftKey));
        svg('line', ends, group);
        svg('line', { ...ends, class: 'touch' }, group);
        const crosses = [[a, b], [b, a]].map(([from, to]) => {
          const cross = svg('text', { x: to.x + (from.x - to.x) * nearEnd, y: to.y + (from.y - to.y) * nearEnd + 8 }, group);
          cross.textContent = '✕';
          return cross;
        });
        this.#links.set(`${one}-${other}`, { group, crosses });
      }
    }
    this.#members = this.#places.map((place, index) => {
      const group = button(members, event => choose(index + 1, event));
      group.setAttribute('transform', `translate(${place.x} ${place.y})`);
      svg('circle', { r: size }, group);
      const lines = [['name', -16], ['role', 2], ['term', 18], ['log', 34], ['fault', 70]].map(([name, y]) => svg('text', { class: name, y }, group));
      lines[0].textContent = index + 1;
      return { group, lines };
    });
    this.#drawLines(cutOneWay);
  }

  // A line that is drawn from one member to another.
  #drawLines(drawn) {
    const picture = this.#layer.ownerSVGElement;
    const place = event => new DOMPoint(event.clientX, event.clientY).matrixTransform(picture.getScreenCTM().inverse());
    this.#members.forEach(({ group }, index) => {
      group.addEventListener('touchmove', event => event.preventDefault(), { passive: false }); // Or the page would scroll.
      group.onpointerdown = down => {
        if (!down.isPrimary || down.button) { return; }
        const { x, y } = this.#places[index];
        const line = svg('line', { x1: x, y1: y, x2: x, y2: y, class: 'drawn' }, this.#layer.parentNode);
        const ends = new AbortController();
        const end = () => {
          ends.abort();
          line.remove();
        };
        const { signal } = ends;
        addEventListener('pointermove', event => {
          const { x: x2, y: y2 } = place(event);
          line.setAttribute('x2', x2);
          line.setAttribute('y2', y2);
        }, { signal });
        addEventListener('pointercancel', end, { signal });
        addEventListener('pointerup', event => {
          end();
          const point = place(event);
          const to = this.#places.findIndex(other => Math.hypot(other.x - point.x, other.y - point.y) < size);
          if (to >= 0 && to !== index) { drawn(index + 1, to + 1); }
        }, { signal });
      };
    });
  }

  members(frame, chosen) {
    frame.members.forEach((member, index) => {
      const { group, lines } = this.#members[index];
      group.setAttribute('class', `${member.is}${index + 1 === chosen ? ' chosen' : ''}`);
      lines[1].textContent = member.is;
      lines[2].textContent = member.term ? `term ${member.term}` : '';
      lines[3].textContent = member.term ? `log ${member.applied}${member.last > member.applied ? `+${member.last - member.applied}` : ''}` : '';
      lines[4].textContent = [member.disk && `disk ${member.disk}`, member.clock ? '' : 'clock wrong'].filter(Boolean).join(', ');
      const says = `Member ${index + 1}, ${member.is}${member.term ? ` in term ${member.term}` : ''}`;
      if (group.getAttribute('aria-label') !== says) { group.setAttribute('aria-label', says); }
    });
  }

  // `cuts` has the ways on which everything is lost. Only the lines of the chosen member are on the way of the tabulator: there are up to 21.
  cuts(cuts, chosen) {
    this.#links.forEach(({ group, crosses }, name) => {
      const [one, other] = name.split('-');
      const lost = [cuts.has(name), cuts.has(`${other}-${one}`)];
      const is = lost[0] && lost[1] ? 'cut' : lost[0] || lost[1] ? 'half' : '';
      group.setAttribute('class', is);
      crosses.forEach((cross, way) => cross.setAttribute('visibility', is === 'half' && lost[way] ? 'visible' : 'hidden'));
      group.setAttribute('tabindex', [one, other].includes(String(chosen)) ? 0 : -1);
      const [from, to] = lost[0] ? [one, other] : [other, one];
      const says = { cut: 'cut; join it', half: `nothing from ${from} reaches ${to}; join it` }[is] ?? 'cut it';
      group.setAttribute('aria-label', `Line between ${one} and ${other}: ${says}`);
    });
  }

  messages(underWay, at) {
    while (this.#dots.length < underWay.length) { this.#dots.push(svg('circle', {}, this.#layer)); }
    this.#dots.forEach((dot, index) => {
      const message = underWay[index];
      if (!message) {
        dot.setAttribute('visibility', 'hidden');
        return;
      }
      const [from, to] = [this.#places[message.from - 1], this.#places[message.to - 1]];
      const way = message.arrives ? (at - message.at) / (message.arrives - message.at) : ((at - message.at) / 8000) * 0.5;
      const length = Math.hypot(to.x - from.x, to.y - from.y);
      const side = 5 / length; // The two directions of a line do not hide each other.
      dot.setAttribute('visibility', 'visible');
      dot.setAttribute('class', message.arrives ? message.kind : `${message.kind} lost`);
      dot.setAttribute('cx', from.x + (to.x - from.x) * way - (to.y - from.y) * side);
      dot.setAttribute('cy', from.y + (to.y - from.y) * way + (to.x - from.x) * side);
    });
  }
}
