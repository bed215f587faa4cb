// The page by which Cacofonix changes scores.

import { ask, byId, element, watch } from './live.js';

const tries = 20;

let secret = null;
let picture = null;
let onFirstUpdate;
const firstUpdate = new Promise(resolve => { onFirstUpdate = resolve; });

const tell = (text, isBad = false) => {
  byId('result').className = isBad ? 'wide bad' : 'wide good';
  byId('result').textContent = text;
};

// A request that is sent only once gets more time than one that can be repeated on another front-end.
const longWait = () => ({ signal: AbortSignal.timeout(10000) });

// Asks until a front-end answers; what must not be done twice is asked once.
const change = async (words, done, mayRepeat) => {
  tell('…');
  for (let tried = 0; tried < tries; tried++) {
    const answer = await ask([...words, secret].map(encodeURIComponent).join('/'), mayRepeat ? {} : longWait());
    if (answer !== null) {
      tell(answer.response === 'success' ? done : answer.message, answer.response !== 'success');
      return;
    }
    if (!mayRepeat) {
      tell('No answer came, and it may be done: look at the number before you press again.', true);
      return;
    }
  }
  tell('No front-end answers: nothing was changed, as far as this page knows.', true);
};

const medalButtons = team => element('p', { class: 'row' }, element('b', {}, team), ...['Gold', 'Silver', 'Bronze'].map(medal => {
  const button = element('button', { type: 'button', 'aria-label': `${medal} for ${team}` }, `${medal} `, element('output', { 'data-of': `${team}/${medal}` }), ' +1');
  button.addEventListener('click', () => change(['incrementMedalTally', team, medal], `${medal} for ${team}.`, false));
  return button;
}));

const field = (event, team) => element('label', {}, team, element('input', { name: team, type: 'number', min: '0', max: '999999999999', step: '1', required: '', 'data-of': `${event}/${team}` }));

const scoreForm = event => {
  const form = element('form', { class: 'row' }, element('b', {}, event), field(event, 'Gaul'), field(event, 'Rome'), element('button', { type: 'submit' }, 'Set'));
  form.addEventListener('submit', submitted => {
    submitted.preventDefault();
    const { Rome: rome, Gaul: gaul } = form.elements;
    change(['setScore', event, rome.value, gaul.value], `${event}: Gaul ${gaul.value}, Rome ${rome.value}.`, true);
  });
  return form;
};

// Shows the numbers of now, but for those that somebody is changing.
const refresh = () => document.querySelectorAll('[data-of]').forEach(place => {
  const [row, column] = place.dataset.of.split('/');
  const now = `${(picture.medals[row] ?? picture.scores[row])[column]}`;
  if (place.value === (place.dataset.shown ?? '') || place.value === now) {
    place.value = now;
    place.dataset.shown = now;
  }
});

const open = () => {
  byId('door').hidden = true;
  byId('medals').replaceChildren(...Object.keys(picture.medals).map(medalButtons));
  byId('scores').replaceChildren(...Object.keys(picture.scores).map(scoreForm));
  refresh();
  document.querySelectorAll('.inside').forEach(section => { section.hidden = false; });
  byId('medals').querySelector('button').focus();
};

byId('sign-in').addEventListener('submit', async submitted => {
  submitted.preventDefault();
  tell('…');
  const typed = byId('secret').value;
  const answer = await ask(`signIn/${encodeURIComponent(typed)}`, longWait());
  if (answer?.response === 'success') {
    await firstUpdate; // The forms are built from the current teams and events.
    secret = typed;
    tell('Signed in.');
    open();
  } else {
    tell(answer === null ? 'No front-end answers. Try again.' : 'That is not the secret.', true);
  }
});

watch(next => {
  picture = next;
  onFirstUpdate();
  refresh();
});
