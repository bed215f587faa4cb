import { useRef, useState } from 'preact/hooks';
import { get, segment, send } from '../api.js';
import { Card, Page, badge, button, empty, facts, html, linkButton, loaded, table } from '../components.js';
import { contentFields, downloadButton, readContent } from '../content.js';
import { openDialog } from '../dialog.js';
import {
  asArgument,
  formatBytes,
  formatCount,
  formatDuration,
  formatTime,
  parseTime,
  plural,
  randomHex,
} from '../format.js';
import { NameList } from '../name-list.js';
import { isAuditName } from '../permissions.js';
import { useQuery } from '../query.js';
import { link, linkWith } from '../router.js';
import { Consumers } from './consumers.js';

const messagesPerPage = 20;
const previewLength = 300;
const originHeader = 'ordo-dead-letter-topic';

const topicPath = name => `v1/topics/${segment(name)}`;
const messageCount = topic => topic.lastOffset - topic.firstOffset + 1;

/** Offsets count messages from 1, so unlike IDs they always fit into a number. */
async function getTopic(name, signal) {
  const topic = await get(topicPath(name), {}, signal);
  return { ...topic, firstOffset: Number(topic.firstOffset), lastOffset: Number(topic.lastOffset) };
}

async function readMessages(name, query, signal) {
  const { messages } = await get(`${topicPath(name)}/messages`, query, signal);
  return messages.map(message => ({ ...message, offset: Number(message.offset) }));
}

function retention({ retention: { maxMessages, maxBytes, maxAge } }) {
  const limits = [
    maxMessages && plural(maxMessages, 'message'),
    maxBytes && formatBytes(maxBytes),
    maxAge && formatDuration(maxAge),
  ];
  return limits.filter(Boolean).join(', ') || 'no limit';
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
  const result = useQuery(signal => getTopic(name, signal), [], 1000);
  const mayPublish = permissions.has('write', name) && !isAuditName(name);
  const actions = mayPublish && button('Publish', () => publish(name), { style: 'primary' });
  const upTo = parseInt(query.upTo) || null;
  const render = topic => html`
    <${Card}>${summary(topic)}<//>
    <${Consumers} topic=${topic} after=${query.after} permissions=${permissions} />
    <${Messages} key=${topic.id} topic=${topic} upTo=${upTo} />
  `;
  return html`
    <${Page} title=${name} parents=${[['Topics', link(['topics'])]]} actions=${actions}>${loaded(result, render)}<//>
  `;
}

const summary = topic =>
  facts({
    Messages: formatCount(messageCount(topic)),
    Offsets: messageCount(topic) > 0 && `${topic.firstOffset} to ${topic.lastOffset}`,
    Size: formatBytes(topic.bytes),
    Retention: retention(topic),
    'Key retention': formatDuration(topic.keyRetention),
  });

/** Shows the messages up to an offset, or follows the end of the topic if `upTo` is null. */
function Messages({ topic, upTo }) {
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
  const columns = [
    ['Offset', message => message.offset, 'compact'],
    ['Published', message => formatTime(message.publishedAt), 'compact'],
    ['Content type', message => message.contentType],
    ['Content', message => html`<${Content} ...${message} />`, 'wide'],
    ['Actions', message => downloadMessage(topic.name, message), 'buttons'],
  ];
  const noRows =
    upTo && upTo < topic.firstOffset
      ? empty(`The messages before offset ${topic.firstOffset} have been trimmed.`)
      : empty('The topic has no messages. Publish one:', `ordo topic publish ${asArgument(topic.name)} hello`);
  const render = messages =>
    messages.length === 0 ? noRows : table(messages.toReversed(), message => message.offset, columns);
  return html`
    <${Card} title="Messages" actions=${actions}>
      ${loaded(result, render)}
      <div class="actions pager">
        ${upTo && upTo < topic.lastOffset && linkButton('Newer', linkWith({ upTo: upTo + messagesPerPage }))}
        ${oldest > topic.firstOffset && linkButton('Older', linkWith({ upTo: oldest - 1 }))}
      </div>
    <//>
  `;
}

const downloadMessage = (name, message) =>
  downloadButton(message, `${name}-${message.offset}.bin`, `message ${message.offset}`);

/** Fetches only the messages of the page that are not known yet, so a busy topic costs at most one page per poll. */
async function loadMessages(name, upTo, known = [], signal) {
  const topic = await getTopic(name, signal);
  const last = Math.min(upTo ?? Infinity, topic.lastOffset);
  const first = Math.max(topic.firstOffset, last - messagesPerPage + 1);
  const messages = known.filter(message => message.offset >= first);

  // A response with large messages can end before the limit.
  for (let from = first + messages.length; from <= last; from = first + messages.length) {
    // If the page begins with the oldest message, retention can trim it at any moment. Omit the offset in that case.
    const offset = from > topic.firstOffset ? from : undefined;
    const page = await readMessages(name, { offset, limit: last - from + 1 }, signal);
    messages.push(...page);
    if (page[0]?.offset !== from) {
      break;
    }
  }
  return messages;
}

function Content({ data, dataBase64, headers }) {
  const [isExpanded, setExpanded] = useState(false);
  const text = data ?? dataBase64;
  const origin = headers[originHeader];
  const isCut = !isExpanded && text.length > previewLength;
  return html`
    <div>
      ${dataBase64 !== undefined && badge('Base64')} <code>${isCut ? `${text.slice(0, previewLength)}… ` : text}</code>
      ${isCut && button('Show all', () => setExpanded(true))}
      ${Object.entries(headers).map(([name, value]) => html`<div class="muted">${name}: ${value}</div>`)}
      ${origin && html`<a href=${link(['topics', origin])}>Replay it on the page of ${origin}</a>`}
    </div>
  `;
}

function goToOffset({ firstOffset: first, lastOffset: last }) {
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
    run: async ({ time = '' }, { signal }) => {
      const since = parseTime(time);
      const [first] = await readMessages(name, { since, limit: 1 }, signal);
      if (!first) {
        throw new Error(`No message was published since ${time}.`);
      }
      location.assign(linkWith({ upTo: first.offset }));
      return `The first message since ${time} has offset ${first.offset}.`;
    },
  });
}

function parseHeader(pair) {
  const [, name, value] = /^([^=]+)=(.*)$/.exec(pair) ?? [];
  if (!name) {
    throw new Error(`Invalid header '${pair}'. Use NAME=VALUE, and separate headers with commas.`);
  }
  return [name.trim(), value.trim()];
}

function publish(defaultName, { mayCreate = false } = {}) {
  // With the same key, submitting again after a lost response does not publish a second message.
  const idempotencyKey = `console-${randomHex(16)}`;
  openDialog({
    title: 'Publish a message',
    fields: {
      name: { label: 'Topic name', value: defaultName, required: true },
      ...contentFields('Message'),
      contentType: { label: 'Content type', hint: 'By default, text/plain or application/octet-stream.' },
      pairs: { label: 'Headers', hint: 'For example: tenant=acme, reason=retry' },
      create: { label: 'Create the topic if it does not exist', type: 'checkbox', value: mayCreate },
    },
    submitText: 'Publish',
    run: async ({ name = '', contentType, pairs, create, ...values }) => {
      const content = await readContent(values);
      contentType ??= 'data' in content ? 'text/plain' : 'application/octet-stream';
      const headers = pairs && Object.fromEntries(pairs.split(',').map(parseHeader));
      const json = { messages: [{ ...content, contentType, headers }], idempotencyKey, mustExist: !create };
      const { first } = await send('POST', `${topicPath(name)}/publish`, json);
      return `Published to ${name} at offset ${first}.`;
    },
  });
}
