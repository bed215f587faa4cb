import { useRef, useState } from 'preact/hooks';
import { get, segment, send } from '../api.js';
import { Card, Page, badge, button, empty, facts, html, linkButton, loaded, table } from '../components.js';
import { openDialog } from '../dialog.js';
import { formatBytes, formatCount, formatDuration, formatTime, plural, randomHex } from '../format.js';
import { NameList } from '../name-list.js';
import { useQuery } from '../query.js';
import { link, linkWith } from '../router.js';
import { Consumers } from './consumers.js';

const messagesPerPage = 20;
const previewLength = 300;
const originHeader = 'ordo-dead-letter-topic';

const topicPath = name => `v1/topics/${segment(name)}`;
const messageCount = topic => topic.last - topic.first + 1;

function retention({ limits: { maxMessages, maxBytes, maxAgeMs, onlyCovered } }) {
  const limits = [
    maxMessages && plural(maxMessages, 'message'),
    maxBytes && formatBytes(maxBytes),
    maxAgeMs && formatDuration(maxAgeMs),
  ];
  const text = limits.filter(Boolean).join(', ') || 'no limit';
  return onlyCovered ? `${text}, and at least until a checkpoint` : text;
}

export function Topics(props) {
  const [prefix] = props.permissions.namePrefixes('write');
  const actions =
    prefix !== undefined && button('Publish', () => publish(prefix, { mayCreate: true }), { style: 'primary' });
  const whenEmpty = empty('There are no topics yet. The first message creates one:', 'ordo topic publish events hello');
  const columns = [
    ['Retention', retention],
    ['Messages', topic => formatCount(messageCount(topic)), 'number'],
    ['Size', topic => formatBytes(topic.bytes), 'number'],
    ['Consumers', topic => formatCount(topic.consumerCount), 'number'],
  ];
  return html`
    <${Page} title="Topics" actions=${actions}>
      <${NameList} ...${props} resource="topics" columns=${columns} whenEmpty=${whenEmpty} />
    <//>
  `;
}

export function Topic({ name, query, permissions }) {
  const result = useQuery(signal => get(topicPath(name), {}, signal), [], 1000);
  const actions = permissions.has('write', name) && button('Publish', () => publish(name), { style: 'primary' });
  const upTo = parseInt(query.upTo) || null;
  const render = topic => html`
    <${Card}>${summary(topic)}<//>
    <${Consumers} topic=${topic} after=${query.after} permissions=${permissions} />
    <${Messages} key=${topic.id} topic=${topic} upTo=${upTo} maySkip=${permissions.has('admin', name)} />
  `;
  return html`
    <${Page} title=${name} parents=${[['Topics', link(['topics'])]]} actions=${actions}>${loaded(result, render)}<//>
  `;
}

const summary = topic =>
  facts({
    Messages: formatCount(messageCount(topic)),
    Offsets: messageCount(topic) > 0 && `${topic.first} to ${topic.last}`,
    Size: formatBytes(topic.bytes),
    Retention: retention(topic),
    'Newest checkpoint': topic.checkpoint ? `at offset ${topic.checkpoint}` : 'none',
  });

/** Shows the messages up to an offset, or follows the end of the topic if `upTo` is null. */
function Messages({ topic, upTo, maySkip }) {
  // Pausing keeps the messages that are shown, even after retention has removed them from the topic.
  const shown = useRef([]);
  const load = (signal, known) =>
    shown.current.at(-1)?.offset === upTo ? shown.current : loadMessages(topic.name, upTo, known, signal);
  const result = useQuery(load, [upTo], 1000);
  shown.current = result.data ?? shown.current;
  const newest = result.data?.at(-1)?.offset;
  const oldest = result.data?.at(0)?.offset;
  const actions = [
    !upTo && !result.error && badge('live', 'good'),
    upTo ? linkButton('Follow', linkWith({ upTo: '' })) : newest && linkButton('Pause', linkWith({ upTo: newest })),
    button('Go to offset', () => goToOffset(topic)),
    button('Go to time', () => goToTime(topic)),
  ];
  const skipButton = message =>
    !message.skipped &&
    !message.headers?.[originHeader] &&
    button('Skip', () => skipMessage(topic, message), { subject: `message ${message.offset}`, style: 'danger' });
  const columns = [
    ['Offset', message => message.offset, 'compact'],
    ['Published', message => formatTime(message.time), 'compact'],
    ['Type', message => message.type],
    ['Content', message => html`<${Content} ...${message} />`, 'wide'],
    maySkip && ['Actions', skipButton, 'buttons'],
  ];
  const noRows =
    upTo && upTo < topic.first
      ? empty(`The messages before offset ${topic.first} have been trimmed.`)
      : empty('The topic has no messages. Publish one:', `ordo topic publish ${topic.name} hello`);
  const render = messages =>
    messages.length === 0 ? noRows : table(messages.toReversed(), message => message.offset, columns);
  return html`
    <${Card} title="Messages" actions=${actions}>
      ${loaded(result, render)}
      <div class="actions pager">
        ${upTo && upTo < topic.last && linkButton('Newer', linkWith({ upTo: upTo + messagesPerPage }))}
        ${oldest > topic.first && linkButton('Older', linkWith({ upTo: oldest - 1 }))}
      </div>
    <//>
  `;
}

/** Fetches only the messages of the page that are not known yet, so a busy topic costs at most one page per poll. */
async function loadMessages(name, upTo, known = [], signal) {
  const topic = await get(topicPath(name), {}, signal);
  const last = Math.min(upTo ?? Infinity, topic.last);
  const first = Math.max(topic.first, last - messagesPerPage + 1);
  const messages = known.filter(message => message.offset >= first);

  // A response with large messages can end before the limit.
  for (let from = first + messages.length; from <= last; from = first + messages.length) {
    // If the page begins with the oldest message, retention can remove it at any moment. Omit `from` in that case.
    const page = await get(
      `${topicPath(name)}/messages`,
      { from: from > topic.first ? from : '', limit: last - from + 1 },
      signal,
    );
    messages.push(...page.messages);
    if (page.messages[0]?.offset !== from) {
      break;
    }
  }
  return messages;
}

function Content({ data, base64, skipped, headers = {} }) {
  const [isExpanded, setExpanded] = useState(false);
  const text = data ?? base64;
  const origin = headers[originHeader];
  const isCut = !isExpanded && text.length > previewLength;
  return html`
    <div>
      ${skipped && badge('skipped', 'warning')}
      ${base64 !== undefined && badge('Base64')} <code>${isCut ? `${text.slice(0, previewLength)}… ` : text}</code>
      ${isCut && button('Show all', () => setExpanded(true))}
      ${Object.entries(headers).map(([name, value]) => html`<div class="muted">${name}: ${value}</div>`)}
      ${origin && html`<a href=${link(['topics', origin])}>Replay it on the page of ${origin}</a>`}
    </div>
  `;
}

function goToOffset({ first, last }) {
  openDialog({
    title: 'Go to an offset',
    fields: { offset: { label: 'Offset', type: 'integer', required: true, hint: `From ${first} to ${last}.` } },
    submitText: 'Show',
    run: ({ offset }) => {
      location.assign(linkWith({ upTo: offset }));
      return `Showing the messages up to offset ${offset}.`;
    },
  });
}

function goToTime({ name }) {
  openDialog({
    title: 'Go to a time',
    fields: { time: { label: 'Time', value: formatTime(Date.now()), required: true, hint: 'In your time zone.' } },
    submitText: 'Show',
    run: async ({ time = '' }) => {
      const since = new Date(time.replace(' ', 'T')).toJSON();
      if (!since) {
        throw new Error(`Invalid time '${time}'. Use a time such as 2026-12-31 08:00.`);
      }
      const [first] = (await get(`${topicPath(name)}/messages`, { since, limit: 1 })).messages;
      if (!first) {
        throw new Error(`No message was published since ${time}.`);
      }
      location.assign(linkWith({ upTo: first.offset }));
      return `The first message since ${time} has offset ${first.offset}.`;
    },
  });
}

const encodeHeaders = pairs => encodeURI(pairs.replaceAll(/ *, */g, ','));

function publish(defaultName, { mayCreate = false } = {}) {
  // With the same key, submitting again after a lost response does not publish a second message.
  const key = `console-${randomHex(16)}`;
  openDialog({
    title: 'Publish a message',
    fields: {
      name: { label: 'Topic name', value: defaultName, required: true },
      type: { label: 'Content type', value: 'text/plain', required: true },
      body: { label: 'Message', type: 'textarea' },
      pairs: { label: 'Headers', hint: 'For example: tenant=acme, reason=retry' },
      create: { label: 'Create the topic if it does not exist', type: 'checkbox', value: mayCreate },
    },
    submitText: 'Publish',
    run: async ({ name = '', type = '', body, pairs = '', create }) => {
      const headers = { 'Content-Type': type, 'Idempotency-Key': key, 'Ordo-Headers': encodeHeaders(pairs) };
      const { offset } = await send('POST', `${topicPath(name)}/messages`, { headers, body, query: { create } });
      return `Published to ${name} at offset ${offset}.`;
    },
  });
}

function skipMessage({ name }, message) {
  const { offset } = message;
  openDialog({
    title: `Skip message ${offset}`,
    description:
      'Replicas that cannot apply this message will skip it. Consumers still receive it. This cannot be undone.',
    confirmText: name,
    submitText: 'Skip',
    run: async () => {
      await send('POST', `${topicPath(name)}/messages/${offset}/skip`);
      message.skipped = true; // The view does not fetch a known message again.
      return `Replicas skip offset ${offset}.`;
    },
  });
}
