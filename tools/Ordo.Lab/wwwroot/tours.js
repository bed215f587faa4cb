// Guided tours. Each has a seed and a list of faults, and asks the user to predict its key steps.
import { parseFaults } from './url-fragment.js';

const $ = id => document.getElementById(id);

const createButton = (text, onActivate) => {
  const element = document.createElement('button');
  element.type = 'button';
  element.textContent = text;
  element.onclick = onActivate;
  return element;
};

const createParagraph = text => Object.assign(document.createElement('p'), { textContent: text });

// Sets up the tours, and returns a function that leaves the current one. `startRun` takes the same options as the URL.
// `playTo` resolves when playback reaches a time.
export async function initialize(startRun, playTo) {
  const tours = await (await fetch('tours.json')).json();
  const select = $('tours');
  const bugGroup = Object.assign(document.createElement('optgroup'), { label: 'Broken on purpose' });
  tours.forEach((tour, index) => (tour.bug ? bugGroup : select).append(new Option(tour.name, index)));
  select.append(bugGroup);
  $('injected-bug').onchange = () => {
    $('hint').textContent = tours.find(tour => tour.bug === $('injected-bug').value)?.hint ?? '';
  };
  $('injected-bug').append(...tours.filter(tour => tour.bug).map(tour => new Option(tour.name, tour.bug)));
  select.onchange = () => start(tours[select.value]);

  let latestTourId = 0; // Incrementing this cancels the pending steps of the previous tour.

  const show = (...content) => {
    $('tour-content').replaceChildren(...content);
    $('tour-content').querySelector('button')?.focus();
  };

  const leave = () => {
    latestTourId++;
    select.value = '';
    show();
  };

  async function start(tour) {
    const tourId = ++latestTourId;
    if (!tour) {
      leave();
      return;
    }
    const [first] = tour.steps;
    show(createParagraph('…'));
    const hasStarted = await startRun({
      seed: tour.seed,
      members: tour.members,
      faults: parseFaults(tour.do),
      bug: tour.bug ?? '',
      at: Math.round(Math.max(0.3, first.at - 0.3) * 1e3) * 1e3,
    });
    if (tourId !== latestTourId) {
      return;
    }
    if (hasStarted) {
      await playStep(tour, 0);
    } else {
      leave();
    }
  }

  async function playStep(tour, index, guess) {
    const step = tour.steps[index];
    const tourId = latestTourId;
    show(createParagraph('Watch …'));
    $('ring').scrollIntoView({ block: 'nearest' });
    await playTo(Math.round(step.at * 1e3) * 1e3);
    if (tourId !== latestTourId) {
      return;
    }
    const verdict =
      guess === undefined
        ? []
        : [
            Object.assign(
              createParagraph(
                guess === step.correctIndex
                  ? 'You were right.'
                  : `Not quite. The answer was: “${step.answers[step.correctIndex]}”.`,
              ),
              { className: 'verdict' },
            ),
          ];
    const next = tour.steps[index + 1];
    show(
      ...verdict,
      createParagraph(step.text),
      ...(!next
        ? [createButton('Restart the tour', () => start(tour))]
        : next.question
          ? [
              createParagraph(next.question),
              ...next.answers.map((answer, answerIndex) =>
                createButton(answer, () => playStep(tour, index + 1, answerIndex)),
              ),
            ]
          : [createButton('Continue', () => playStep(tour, index + 1))]),
    );
  }

  return leave;
}
