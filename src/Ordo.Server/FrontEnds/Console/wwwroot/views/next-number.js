// Shows how to request the next number of a sequence. Each command works as it is shown.
import { withQuery } from '../api.js';
import { Card, html } from '../components.js';
import { asArgument, shell, today } from '../format.js';
import { hasSeries, sequencePath } from './sequences.js';

function getParameters(sequence) {
  const knownSeries = sequence.register?.periods.findLast(row => row.series)?.series;
  return { date: sequence.format && today(), series: hasSeries(sequence) ? (knownSeries ?? 'A') : undefined };
}

function curlCommand(sequence, needsToken) {
  const url = new URL(withQuery(`${sequencePath(sequence.name)}/next`, getParameters(sequence)), location.href);
  const authorization = needsToken ? ' -H "Authorization: Bearer $ORDO_TOKEN"' : '';
  return shell`curl -d '' ${url}` + authorization;
}

function cliCommand(sequence) {
  const server = location.port ? location.origin : `${location.origin}:${location.protocol === 'https:' ? 443 : 80}`;
  const options = Object.entries({ ...getParameters(sequence), server: server.replace('http://', '') })
    .filter(([, value]) => value)
    .map(([option, value]) => (value.startsWith('-') ? shell`--${option}=${value}` : shell`--${option} ${value}`))
    .join(' ');
  return `ordo next ${options} ${asArgument(sequence.name)}`;
}

export function NextNumber({ sequence, permissions }) {
  const needsToken = Boolean(permissions.userName);

  // The CLI cannot use the path of a proxy, and sends a token over a network only with TLS.
  const isCliUsable = location.pathname === '/' && (isSecureContext || !needsToken);
  const notes = [
    'Each request consumes a number.',
    sequence.format && 'Use the date of your document, which must be in an open period.',
    needsToken && 'First set ORDO_TOKEN to a token that has the write permission on this sequence.',
  ];
  return html`
    <${Card} title="Request the next number">
      <div class="commands">
        <pre tabindex="0">${curlCommand(sequence, needsToken)}</pre>
        ${isCliUsable && html`<pre tabindex="0">${cliCommand(sequence)}</pre>`}
        <span class="muted">${notes.filter(Boolean).join(' ')}</span>
      </div>
    <//>
  `;
}
