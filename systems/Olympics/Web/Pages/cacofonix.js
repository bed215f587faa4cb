// The page on which Cacofonix enters scores and medals.

import { request, byId, element, watch } from './live.js';

const maxAttempts = 20;

let secret = null;
let status = null;
let onFirstUpdate;
const firstUpdate = new Promise(resolve => {
  onFirstUpdate = resolve;
});

const showResult = (text, isError = false) => {
  byId('result').className = isError ? 'wide error' : 'wide ok';
  byId('result').textContent = text;
};

// A request that is sent only once gets more time than one that can be repeated on another front end.
const longTimeout = () => ({ signal: AbortSignal.timeout(10000) });

// Sends an update. Only idempotent updates are retried if no response arrives.
const sendUpdate = async (pathSegments, successMessage, isIdempotent) => {
  showResult('…');
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const reply = await request(
      [...pathSegments, secret].map(encodeURIComponent).join('/'),
      isIdempotent ? {} : longTimeout(),
    );
    if (reply !== null) {
      showResult(reply.response === 'success' ? successMessage : reply.message, reply.response !== 'success');
      return;
    }
    if (!isIdempotent) {
      showResult('No response arrived, so the outcome is unknown. Check the count before you retry.', true);
      return;
    }
  }
  showResult('No front end responded, so the outcome is unknown. Try again.', true);
};

const medalButtons = team =>
  element(
    'p',
    { class: 'row' },
    element('b', {}, team),
    ...['Gold', 'Silver', 'Bronze'].map(medal => {
      const button = element(
        'button',
        { type: 'button', 'aria-label': `${medal} for ${team}` },
        `${medal} `,
        element('output', { 'data-cell': `${team}/${medal}` }),
        ' +1',
      );
      button.addEventListener('click', () =>
        sendUpdate(['incrementMedalTally', team, medal], `${medal} for ${team}.`, false),
      );
      return button;
    }),
  );

const scoreInput = (event, team) =>
  element(
    'label',
    {},
    team,
    element('input', {
      name: team,
      type: 'number',
      min: '0',
      max: '999999999999',
      step: '1',
      required: '',
      'data-cell': `${event}/${team}`,
    }),
  );

const scoreForm = event => {
  const form = element(
    'form',
    { class: 'row' },
    element('b', {}, event),
    scoreInput(event, 'Gaul'),
    scoreInput(event, 'Rome'),
    element('button', { type: 'submit' }, 'Set'),
  );
  form.addEventListener('submit', submitEvent => {
    submitEvent.preventDefault();
    const { Rome: rome, Gaul: gaul } = form.elements;
    sendUpdate(['setScore', event, rome.value, gaul.value], `${event}: Gaul ${gaul.value}, Rome ${rome.value}.`, true);
  });
  return form;
};

// Shows the current values, except in fields that the user has edited.
const refresh = () =>
  document.querySelectorAll('[data-cell]').forEach(control => {
    const [row, column] = control.dataset.cell.split('/');
    const current = `${(status.medals[row] ?? status.scores[row])[column]}`;
    if (control.value === (control.dataset.lastRendered ?? '') || control.value === current) {
      control.value = current;
      control.dataset.lastRendered = current;
    }
  });

const showEditor = () => {
  byId('sign-in-panel').hidden = true;
  byId('medals').replaceChildren(...Object.keys(status.medals).map(medalButtons));
  byId('scores').replaceChildren(...Object.keys(status.scores).map(scoreForm));
  refresh();
  document.querySelectorAll('.editor').forEach(section => {
    section.hidden = false;
  });
  byId('medals').querySelector('button').focus();
};

byId('sign-in').addEventListener('submit', async submitEvent => {
  submitEvent.preventDefault();
  showResult('…');
  const enteredSecret = byId('secret').value;
  const reply = await request(`signIn/${encodeURIComponent(enteredSecret)}`, longTimeout());
  if (reply?.response === 'success') {
    await firstUpdate; // The forms are built from the current teams and events.
    secret = enteredSecret;
    showResult('Signed in.');
    showEditor();
  } else {
    showResult(reply === null ? 'No front end is reachable. Try again.' : 'Incorrect secret.', true);
  }
});

watch(next => {
  status = next;
  onFirstUpdate();
  refresh();
});
