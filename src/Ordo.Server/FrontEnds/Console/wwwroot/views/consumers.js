import { get, segment, send } from '../api.js';
import { Card, badge, button, empty, html, loaded, pageSize, pager, table } from '../components.js';
import { openDialog } from '../dialog.js';
import { asArgument, formatAge, formatCount, plural, toMilliseconds } from '../format.js';
import { useQuery } from '../query.js';
import { link, linkWith } from '../router.js';

const consumersPath = topic => `v1/topics/${segment(topic)}/consumers`;
const consumerPath = ({ topic, name }) => `${consumersPath(topic)}/${segment(name)}`;

/** Lists the consumers of a topic, with their lag and their failures. */
export function Consumers({ topic, after = '', permissions }) {
  const result = useQuery(signal => get(consumersPath(topic.name), { after, limit: pageSize }, signal), [after], 1000);
  const mayChange = ({ name }) => permissions.has('write', `${topic.name}/${name}`);
  const renderTable = ({ consumers, nextAfter }) => [
    table(consumers, consumer => consumer.name, [
      ['Name', consumer => consumer.name],
      ['State', state, 'wide'],
      ['Next offset', nextOffset, 'number'],
      ['Lag', consumer => formatCount(consumer.lag), 'number'],
      ['Lag age', ({ lagAge }) => toMilliseconds(lagAge) > 0 && formatAge(lagAge), 'number'],
      ['Dead letters', deadLetters, 'number'],
      consumers.some(mayChange) && ['Actions', consumer => mayChange(consumer) && actions(topic, consumer), 'buttons'],
    ]),
    pager(after, nextAfter),
  ];
  const command = `ordo consumer create ${asArgument(topic.name)} mailer`;
  const whenEmpty = empty('The topic has no consumers. Create one:', command);
  const render = page => (topic.consumerCount === 0 ? whenEmpty : renderTable(page));
  return html`<${Card} title="Consumers">${loaded(result, render)}<//>`;
}

function state({ trimmedCount, attempts, errorMessage: error, replaying, lag }) {
  if (trimmedCount > 0) {
    return html`<div>${badge('blocked', 'bad')} Trimming has deleted ${plural(trimmedCount, 'unread message')}.</div>`;
  }
  if (error || attempts > 1) {
    const text = `${plural(attempts, 'attempt')}${replaying ? ' at a dead letter' : ''}.`;
    return html`<div>${badge('retrying', 'warning')} ${text} ${error && html`<code>${error}</code>`}</div>`;
  }
  if (replaying) {
    return badge('replaying', 'accent');
  }
  return lag > 0 ? badge('behind') : badge('caught up', 'good');
}

/** Links to the next message, if the topic has it. */
const nextOffset = ({ nextOffset: offset, lag, trimmedCount }) =>
  lag > 0 && trimmedCount === '0' ? html`<a href=${linkWith({ upTo: offset })}>${offset}</a>` : offset;

const deadLetters = ({ deadLetterTopic: topic, deadLetterCount: count }) =>
  count > 0 ? html`<a href=${link(['topics', topic])}>${formatCount(count)} in ${topic}</a>` : 0;

const actions = (topic, consumer) => [
  consumer.deadLetterCount > 0 && button('Replay', () => replay(consumer), { subject: consumer.name }),
  button('Move', () => move(topic, consumer), { subject: consumer.name }),
];

function move({ id: topicId, firstOffset, lastOffset }, consumer) {
  const hint = `${firstOffset} is the oldest message, and ${lastOffset + 1} is the next new one.`;
  const value = Math.max(firstOffset, consumer.nextOffset);
  const unread = lastOffset + 1 - value;
  const loss =
    unread > 0 ? `${consumer.name} has ${plural(unread, 'unread message')}. A higher offset skips some or all. ` : '';
  openDialog({
    title: `Move ${consumer.name}`,
    description: `${loss}A lower offset repeats messages. A running consumer first finishes its current work.`,
    fields: { offset: { label: 'Next offset', type: 'integer', value, required: true, hint } },
    confirmText: consumer.name,
    submitText: 'Move',
    run: async ({ offset }) => {
      await send('PATCH', consumerPath(consumer), { start: { offset, topicId } });
      return `${consumer.name} continues at offset ${offset}.`;
    },
  });
}

function replay(consumer) {
  const hint = `An offset in ${consumer.deadLetterTopic}. Earlier ones stay for later. Leave it empty for all.`;
  openDialog({
    title: `Replay the dead letters of ${consumer.name}`,
    description: 'Only this consumer receives them again. Those that still fail become dead letters again.',
    fields: { fromOffset: { label: 'From offset', type: 'integer', hint } },
    submitText: 'Replay',
    run: async json => {
      await send('POST', `${consumerPath(consumer)}/replay`, json);
      return `Started a replay for ${consumer.name}.`;
    },
  });
}
