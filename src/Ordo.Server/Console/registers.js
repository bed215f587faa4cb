// Shows the register of a sequence. The selection is kept in the URL, so that it can be shared.

import { getJson, onTokenEntered, request } from './api.js';

const pageSize = 100;
const byId = id => document.getElementById(id);
const query = new URLSearchParams(location.search);
const [name, number] = [query.get('name'), query.get('number')];
const path = `v1/sequences/${encodeURIComponent(name)}`;

const createCell = text => {
  const td = document.createElement('td');
  td.textContent = text ?? '';
  return td;
};

const renderNumbers = numbers => {
  byId('numbers').replaceChildren(
    ...numbers.map(entry => {
      const tr = document.createElement('tr');
      tr.className = entry.reason === null ? '' : 'void';
      tr.append(
        createCell(entry.number),
        createCell(entry.date ?? 'unknown'),
        createCell(entry.time && new Date(entry.time).toLocaleString()),
        createCell(entry.key),
        createCell(entry.reason),
      );
      return tr;
    }),
  );
  byId('register').hidden = false;
};

const renderPeriod = async period => {
  const last = Math.min(Number(query.get('to') ?? period.last), period.last);
  const from = Math.max(period.keptFrom, last - pageSize + 1);
  const { numbers } = await getJson(`${path}/register?period=${period.period}&from=${from}&to=${last}`);
  byId('period-summary').textContent =
    `${period.period}: last ${period.lastText ?? 'none'}, ${period.voids} void${period.closed ? `, closed on ${period.closed.slice(0, 10)}` : ''}`;
  renderNumbers(numbers.reverse());
  const earlierQuery = new URLSearchParams({ name, period: period.period, to: from - 1 });
  byId('earlier-link').hidden = from === period.keptFrom;
  byId('earlier-link').href = `?${earlierQuery}`;
};

const renderPage = async () => {
  const { sequences } = await getJson('v1/sequences');
  byId('sequence-names').replaceChildren(...sequences.map(sequence => new Option(sequence.name)));
  if (!name) {
    return;
  }
  document.querySelector('[name=name]').value = name;
  document.querySelector('[name=number]').value = number ?? '';
  const { periods = [], format } = await getJson(path);
  if (!format) {
    throw new Error(`'${name}' has no format, so it has no register.`);
  }
  const period = periods.find(candidate => candidate.period === query.get('period')) ?? periods.at(-1);
  document
    .querySelector('[name=period]')
    .replaceChildren(
      ...periods
        .map(candidate => new Option(candidate.period, candidate.period, false, candidate === period))
        .reverse(),
    );
  if (number) {
    renderNumbers((await getJson(`${path}/register?number=${encodeURIComponent(number)}`)).numbers);
  } else if (period) {
    await renderPeriod(period);
  }
};

const downloadCsv = async () => {
  const response = await request(`${path}/register`, { type: 'text/csv' });
  if (!response.ok) {
    return refresh(); // Refreshing displays the error.
  }
  const link = document.createElement('a');
  link.href = URL.createObjectURL(await response.blob());
  link.download = `${name}.csv`;
  link.click();
  URL.revokeObjectURL(link.href);
};

const refresh = async () => {
  try {
    await renderPage();
    byId('state').textContent = '';
    byId('state').className = '';
  } catch (error) {
    byId('state').textContent = error.message;
    byId('state').className = 'error';
  }
};

byId('download-csv').addEventListener('click', downloadCsv);
onTokenEntered(refresh);
refresh();
