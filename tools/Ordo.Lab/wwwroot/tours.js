// Short stories of a run that was prepared: a seed and what is done to it. Each asks for a guess before its decisive step.
import { readFaults } from './address.js';

const $ = id => document.getElementById(id);

const button = (text, act) => {
  const element = document.createElement('button');
  element.type = 'button';
  element.textContent = text;
  element.onclick = act;
  return element;
};

const paragraph = text => Object.assign(document.createElement('p'), { textContent: text });

// `begin` opens a world, given as in an address; `playTo` plays on to an instant and is done when that is reached. Gives what ends a tour.
export async function offer(begin, playTo) {
  const tours = await (await fetch('tours.json')).json();
  const choice = $('tours');
  const broken = Object.assign(document.createElement('optgroup'), { label: 'Broken on purpose' });
  tours.forEach((tour, index) => (tour.defect ? broken : choice).append(new Option(tour.name, index)));
  choice.append(broken);
  $('machine').onchange = () => { $('hint').textContent = tours.find(tour => tour.defect === $('machine').value)?.hint ?? ''; };
  $('machine').append(...tours.filter(tour => tour.defect).map(tour => new Option(tour.name, tour.defect)));
  choice.onchange = () => start(tours[choice.value]);

  let current = 0; // Of each tour that is left, nothing more is told.

  const show = (...content) => {
    $('told').replaceChildren(...content);
    $('told').querySelector('button')?.focus();
  };

  const leave = () => {
    current++;
    choice.value = '';
    show();
  };

  async function start(tour) {
    const mine = ++current;
    if (!tour) {
      leave();
      return;
    }
    const [first] = tour.steps;
    show(paragraph('…'));
    const isThere = await begin({ seed: tour.seed, members: tour.members, faults: readFaults(tour.do), defect: tour.defect ?? '', at: Math.round(Math.max(0.3, first.at - 0.3) * 1e3) * 1e3 });
    if (mine !== current) { return; }
    if (isThere) { await go(tour, 0); } else { leave(); }
  }

  async function go(tour, index, guess) {
    const step = tour.steps[index];
    const mine = current;
    show(paragraph('Watch …'));
    $('ring').scrollIntoView({ block: 'nearest' });
    await playTo(Math.round(step.at * 1e3) * 1e3);
    if (mine !== current) { return; }
    const verdict = guess === undefined ? [] : [Object.assign(paragraph(guess === step.right ? 'You were right.' : `Not quite. The answer was: “${step.answers[step.right]}”.`), { className: 'verdict' })];
    const next = tour.steps[index + 1];
    show(...verdict, paragraph(step.says), ...(!next ? [button('Once more', () => start(tour))]
      : next.asks ? [paragraph(next.asks), ...next.answers.map((answer, place) => button(answer, () => go(tour, index + 1, place)))]
      : [button('Go on', () => go(tour, index + 1))]));
  }

  return leave;
}
