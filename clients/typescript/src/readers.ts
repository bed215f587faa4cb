// Reads registers and topics page by page.
import { types } from 'node:util';
import type { Retry } from './attempts.js';
import { ConsumerLock } from './consumer-lock.js';
import { isRejection, warn } from './errors.js';
import { pollWaitMs, type Invoker } from './invoker.js';
import type { Leases } from './leases.js';
import { toMessage, toRegisterEntry, type ConsumerPage, type EntryPage, type MessagePage } from './responses.js';
import type { Request } from './transport.js';
import type {
  ConsumeOptions,
  ListEntriesOptions,
  MessageHandler,
  RegisterEntry,
  TopicMessage,
  WatchOptions,
} from './types.js';
import { sleep } from './waiting.js';

const pageSize = 1000;
/** When finished messages are acknowledged, even while the handler is busy with a later one. */
const maxBatchMs = 1000;

export async function* listEntries(
  invoker: Invoker,
  sequence: string,
  { signal, ...filters }: ListEntriesOptions,
): AsyncGenerator<RegisterEntry, void> {
  let after: string | undefined;
  do {
    const query = { ...filters, limit: pageSize, after };
    const page = await invoker.call<EntryPage>({
      method: 'GET',
      path: `sequences/${sequence}/register`,
      query,
      signal,
    });
    for (const entry of page.entries) {
      signal?.throwIfAborted();
      yield toRegisterEntry(entry);
    }
    after = page.nextAfter;
  } while (after !== undefined);
}

export async function* watch(
  invoker: Invoker,
  topic: string,
  { start, mustExist, signal }: WatchOptions,
): AsyncGenerator<TopicMessage, void> {
  const request: Request = { method: 'GET', path: `topics/${topic}/messages`, signal };
  const firstQuery = { offset: start?.offset, topicId: start?.topicId };
  let page = await callWhenTopicExists<MessagePage>(invoker, { ...request, query: firstQuery }, 'harmless', mustExist);
  while (true) {
    for (const message of page.messages) {
      signal?.throwIfAborted();
      yield toMessage(message);
    }
    const query = { offset: page.nextOffset, topicId: page.topicId };
    page = await invoker.poll<MessagePage>({ ...request, query, waitMs: pollWaitMs });
  }
}

export async function consume(
  leases: Leases,
  topic: string,
  consumer: string,
  handler: MessageHandler,
  { lock, mustExist, signal }: ConsumeOptions,
): Promise<void> {
  const { invoker } = leases;
  const ownLock = lock ? undefined : new ConsumerLock(leases, topic, consumer, signal);
  const path = `topics/${topic}/consumers/${consumer}`;
  const fence = lock?.fence;
  const checkLock = () => lock?.lost.throwIfAborted();
  const fetch: Request = {
    method: 'GET',
    path: `${path}/messages`,
    waitMs: pollWaitMs,
    signal,
    beforeAttempt: checkLock,
  };
  const acknowledge: Request = { method: 'POST', path: `${path}/acknowledge`, fence, beforeAttempt: checkLock };

  await callWhenTopicExists(invoker, { method: 'PUT', path, fence, signal }, 'in-session', mustExist);
  // Covers the messages whose handler has returned, until they are acknowledged.
  let ackId: string | undefined;

  async function acknowledgeFinished(stop: AbortSignal | undefined): Promise<void> {
    const sent = ackId;
    if (sent === undefined) return;
    await invoker.poll({ ...acknowledge, query: { ackId: sent }, signal: stop }).catch(ignoreMove);
    if (ackId === sent) ackId = undefined;
  }

  /** A slow handler gets only a part of the page. The next fetch then also shows a move or a replay. */
  async function handleBatch(page: ConsumerPage): Promise<void> {
    // During a replay of dead letters, even an empty page must be acknowledged.
    ackId = page.messages.length === 0 ? page.ackId : undefined;
    const endsAt = performance.now() + maxBatchMs;
    const ended = new AbortController();
    let isDue = false;
    const timer = setTimeout(() => {
      isDue = true;
      // A failed acknowledgment is repeated after the batch, which reports the error.
      acknowledgeFinished(ended.signal).catch(() => {});
    }, maxBatchMs);
    try {
      for (const message of page.messages) {
        signal?.throwIfAborted();
        checkLock();
        if (ownLock && !ownLock.isHeld) break;
        await handle(handler, toMessage(message));
        ackId = message.ackId;
        // The timer cannot fire while the handler keeps the event loop busy.
        if (isDue || performance.now() >= endsAt) break;
      }
    } finally {
      clearTimeout(timer);
      ended.abort();
    }
  }

  try {
    while (true) {
      await ownLock?.ensureHeld();
      await handleBatch(await invoker.poll<ConsumerPage>(fetch));
      await acknowledgeFinished(signal);
    }
  } finally {
    try {
      if (ackId !== undefined) await invoker.cleanUp({ ...acknowledge, query: { ackId } });
    } finally {
      await ownLock?.release();
    }
  }
}

async function handle(handler: MessageHandler, message: TopicMessage): Promise<void> {
  if (types.isGeneratorObject(await handler(message))) {
    throw new TypeError(
      `Invalid handler. It returned a generator, which has not run, so the message at offset ${message.offset} was ` +
        'not acknowledged. Use an ordinary or async function.',
    );
  }
}

/** After a move, the next page starts at the consumer's new position. */
function ignoreMove(error: unknown): void {
  if (!isRejection(error, 'consumer-moved')) throw error;
}

/** A reader can start before the first publisher, which creates the topic. */
async function callWhenTopicExists<T>(invoker: Invoker, request: Request, retry: Retry, mustExist = false): Promise<T> {
  while (true) {
    try {
      return await invoker.call<T>(request, retry);
    } catch (error) {
      request.signal?.throwIfAborted();
      if (mustExist || !isRejection(error, 'topic-not-found') || request.query?.topicId !== undefined) throw error;
      if (request.query?.offset === undefined) {
        warn('Waiting for the topic.', error);
        // Starting at the oldest message would silently skip those that are trimmed before the next attempt.
        request.query = { offset: 1 };
      }
    }
    await sleep(pollWaitMs, request.signal);
  }
}
