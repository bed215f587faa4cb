// Shows what became of the numbers of a sequence. What is shown stands in the address, so that it can be sent to somebody.

import { load, onToken, request } from './api.js';

const pageRows = 100;
const byId = id => document.getElementById(id);
const asked = new URLSearchParams(location.search);
const [name, number] = [asked.get('name'), asked.get('number')];
const path = `v1/sequences/${encodeURIComponent(name)}`;

const cell = text => {
  const td = document.createElement('td');
  td.textContent = text ?? '';
  return td;
};

const showNumbers = numbers => {
  byId('numbers').replaceChildren(...numbers.map(each => {
    const tr = document.createElement('tr');
    tr.className = each.reason === null ? '' : 'void';
    tr.append(cell(each.number), cell(each.date ?? 'forgotten'), cell(each.time && new Date(each.time).toLocaleString()), cell(each.key), cell(each.reason));
    return tr;
  }));
  byId('register').hidden = false;
};

const showPeriod = async period => {
  const last = Math.min(Number(asked.get('to') ?? period.last), period.last);
  const from = Math.max(period.keptFrom, last - pageRows + 1);
  const { numbers } = await load(`${path}/register?period=${period.period}&from=${from}&to=${last}`);
  byId('what').textContent = `${period.period}: last ${period.lastText ?? 'none'}, ${period.voids} void${period.closed ? `, closed on ${period.closed.slice(0, 10)}` : ''}`;
  showNumbers(numbers.reverse());
  const earlier = new URLSearchParams({ name, period: period.period, to: from - 1 });
  byId('earlier').hidden = from === period.keptFrom;
  byId('earlier').href = `?${earlier}`;
};

const show = async () => {
  const { sequences } = await load('v1/sequences');
  byId('names').replaceChildren(...sequences.map(each => new Option(each.name)));
  if (!name) {
    return;
  }
  document.querySelector('[name=name]').value = name;
  document.querySelector('[name=number]').value = number ?? '';
  const { periods = [], format } = await load(path);
  if (!format) {
    throw new Error(`'${name}' has no format, and so no register.`);
  }
  const period = periods.find(each => each.period === asked.get('period')) ?? periods.at(-1);
  document.querySelector('[name=period]').replaceChildren(...periods.map(each => new Option(each.period, each.period, false, each === period)).reverse());
  if (number) {
    showNumbers((await load(`${path}/register?number=${encodeURIComponent(number)}`)).numbers);
  } else if (period) {
    await showPeriod(period);
  }
};

const download = async () => {
  const answer = await request(`${path}/register`, { type: 'text/csv' });
  if (!answer.ok) {
    return run(); // Which says why.
  }
  const link = document.createElement('a');
  link.href = URL.createObjectURL(await answer.blob());
  link.download = `${name}.csv`;
  link.click();
  URL.revokeObjectURL(link.href);
};

const run = async () => {
  try {
    await show();
    byId('state').textContent = '';
    byId('state').className = '';
  } catch (failure) {
    byId('state').textContent = failure.message;
    byId('state').className = 'bad';
  }
};

byId('csv').addEventListener('click', download);
onToken(run);
run();
