import * as check from './arguments.js';
import { Batcher } from './batcher.js';
import { Invoker } from './invoker.js';
import { Leases } from './leases.js';
import { LockAcquirer } from './locks.js';
import * as readers from './readers.js';
import type { NumberResponse, RangeResponse } from './responses.js';
import * as sequences from './sequences.js';
import { Settings } from './settings.js';
import type {
  CallOptions,
  ClientOptions,
  ConsumeOptions,
  DeleteSequenceOptions,
  DocumentNumber,
  HeldLock,
  IdempotentWriteOptions,
  IdRange,
  ListEntriesOptions,
  LockOptions,
  MessageHandler,
  NumberOptions,
  PublishOptions,
  RegisterEntry,
  SequenceInfo,
  SequenceOptions,
  TopicMessage,
  WatchOptions,
  WriteOptions,
} from './types.js';

// Before version 24, Node.js defines this symbol only in the main realm. Jest runs tests in another one.
(Symbol as { asyncDispose: symbol }).asyncDispose ??= Symbol.for('nodejs.asyncDispose');

const callChecks = { signal: check.signal };
const writeChecks = { ...callChecks, fence: check.fence };
const idempotentWriteChecks = { ...writeChecks, idempotencyKey: check.key, mustExist: check.boolean };
const topicReadChecks = { ...callChecks, mustExist: check.boolean };

/**
 * A client of an Ordo cluster. Share one in the whole process.
 *
 * Concurrent calls for one sequence or topic share requests, but each has its own result, timeout and signal.
 *
 * A call fails over to other members, and takes effect at most once. It throws a subclass of `OrdoError` if it fails,
 * and `TypeError` or `RangeError` for an invalid argument. Names have 1 to 200 letters, digits, `.`, `_`, `:` or `-`.
 */
export class OrdoClient implements AsyncDisposable {
  readonly #invoker: Invoker;
  readonly #batcher: Batcher;
  readonly #leases: Leases;

  /**
   * Checks the settings. The first call connects.
   *
   * @param connectionString `HOST:PORT,HOST:PORT` or `Endpoints=https://HOST:PORT;Token=TOKEN`. The client discovers
   * the other members. All use TLS if one endpoint does, or if you set a certificate.
   */
  constructor(connectionString: string, options: ClientOptions = {}) {
    this.#invoker = new Invoker(new Settings(connectionString, options));
    this.#batcher = new Batcher(this.#invoker);
    this.#leases = new Leases(this.#invoker);
  }

  /**
   * Creates a sequence. The call also succeeds if it exists with the same settings.
   *
   * @throws `OrdoRejectedError`, for example with `configuration-mismatch` if it exists with other settings, or with
   * `sequence-deleted` if it could repeat the numbers of a deleted sequence.
   */
  async createSequence(sequence: string, options: SequenceOptions = {}): Promise<SequenceInfo> {
    check.name('sequence', sequence);
    check.options(options, {
      ...writeChecks,
      start: check.start,
      step: check.step,
      keyRetentionMs: check.milliseconds(1000, 30 * 86_400_000),
      format: check.format,
      period: check.numberPeriod,
      yearStart: check.yearStart,
      chronological: check.boolean,
      periodStartIds: check.periodStartIds,
      maxLength: check.maxLength,
    });
    return await sequences.createSequence(this.#invoker, sequence, options);
  }

  /** Returns the settings and the last ID of a sequence, or undefined if it does not exist. */
  async getSequence(sequence: string, options: CallOptions = {}): Promise<SequenceInfo | undefined> {
    check.name('sequence', sequence);
    check.options(options, callChecks);
    return await sequences.getSequence(this.#invoker, sequence, options);
  }

  /**
   * Deletes a sequence and its idempotency keys. Returns false if it did not exist.
   *
   * The cluster remembers the name, so that no number repeats. Requests for IDs then fail with `sequence-deleted`.
   *
   * @throws `OrdoRejectedError` with `not-empty` if its register has entries. A purge deletes those of closed periods.
   */
  async deleteSequence(sequence: string, options: DeleteSequenceOptions = {}): Promise<boolean> {
    check.name('sequence', sequence);
    check.options(options, { ...writeChecks, purge: check.boolean });
    return await sequences.deleteSequence(this.#invoker, sequence, options);
  }

  /** Returns the next ID. By default, the cluster creates a missing sequence, which starts at 1. */
  async nextId(sequence: string, options: IdempotentWriteOptions = {}): Promise<bigint> {
    check.name('sequence', sequence);
    check.options(options, idempotentWriteChecks);
    const { first } = await this.#write<RangeResponse>(`sequences/${sequence}/next`, options);
    return BigInt(first);
  }

  /** Like {@link nextId}, but returns 1 to 100,000 consecutive IDs. */
  async nextRange(sequence: string, count: number, options: IdempotentWriteOptions = {}): Promise<IdRange> {
    check.name('sequence', sequence);
    check.idCount('count', count);
    check.options(options, idempotentWriteChecks);
    const response = await this.#write<RangeResponse>(`sequences/${sequence}/next`, options, { count });
    const { first, last, step = 1, replayed = false } = response;
    return { first: BigInt(first), last: BigInt(last), step: BigInt(step), replayed };
  }

  /**
   * Returns the next document number of a sequence that has a format.
   *
   * @param date The date of the document in the time zone of the business, such as `2026-12-31`. It selects the period.
   * @throws `OrdoRejectedError`, for example with `sequence-not-found`, `period-closed` or `number-voided`. If the key
   * was used with another date, the code is `key-reused`, and the error has the stored `number` and `date`.
   */
  async nextNumber(sequence: string, date: string, options: NumberOptions = {}): Promise<DocumentNumber> {
    const [issued] = await this.nextNumbers(sequence, date, 1, options);
    return issued!;
  }

  /** Like {@link nextNumber}, but returns 1 to 1,000 consecutive numbers. The cluster issues all of them or none. */
  async nextNumbers(
    sequence: string,
    date: string,
    count: number,
    options: NumberOptions = {},
  ): Promise<DocumentNumber[]> {
    check.name('sequence', sequence);
    check.date('date', date);
    check.numberCount('count', count);
    check.options(options, { ...idempotentWriteChecks, series: check.series, reference: check.reference });
    const fields = { date, count, series: options.series, reference: options.reference };
    const response = await this.#write<NumberResponse>(`sequences/${sequence}/next`, options, fields);
    const first = BigInt(response.first);
    const shared = { date: response.date, replayed: response.replayed ?? false };
    return response.numbers.map((number, index) => ({ number, id: first + BigInt(index), ...shared }));
  }

  /**
   * Records in the register that a number never became a document. The reason has up to 500 characters.
   *
   * @throws `OrdoRejectedError`, for example with `not-found`, or with `number-voided` if it is void already.
   */
  async voidNumber(sequence: string, number: string, reason: string, options: WriteOptions = {}): Promise<void> {
    check.name('sequence', sequence);
    check.number('number', number);
    check.reason('reason', reason);
    check.options(options, writeChecks);
    const path = `sequences/${sequence}/void`;
    await this.#invoker.call(
      { method: 'POST', path, body: { number, reason }, ...pickWriteOptions(options) },
      'in-session',
    );
  }

  /** Yields the entries of a register. It reads 1,000 at a time, so a later entry can reflect a later state. */
  listEntries(sequence: string, options: ListEntriesOptions = {}): AsyncGenerator<RegisterEntry, void> {
    check.name('sequence', sequence);
    check.options(options, {
      ...callChecks,
      period: check.period,
      series: check.series,
      reference: check.reference,
      idempotencyKey: check.key,
    });
    return readers.listEntries(this.#invoker, sequence, options);
  }

  /**
   * Appends a message, and returns its offset. By default, a missing topic is created.
   *
   * @param data Up to 1,000,000 bytes. A string is encoded as UTF-8.
   */
  async publish(topic: string, data: string | Uint8Array, options: PublishOptions = {}): Promise<bigint> {
    check.name('topic', topic);
    check.data('data', data);
    check.options(options, { ...idempotentWriteChecks, contentType: check.contentType, headers: check.headers });
    const bytes =
      typeof data === 'string' ? Buffer.from(data) : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
    const message = {
      dataBase64: bytes.toString('base64'),
      contentType: options.contentType,
      headers: { ...options.headers },
    };
    const { first } = await this.#write<RangeResponse>(`topics/${topic}/publish`, options, { messages: [message] });
    return BigInt(first);
  }

  /**
   * Yields each message once and in order, and then waits for more.
   *
   * By default, it waits for the topic to be created. Once it has begun, it also waits through outages.
   *
   * @throws `OrdoRejectedError` with `offset-out-of-range` if unread messages were trimmed, or the cursor is from a
   * topic that was recreated or restored.
   */
  watch(topic: string, options: WatchOptions = {}): AsyncGenerator<TopicMessage, void> {
    check.name('topic', topic);
    check.options(options, { ...topicReadChecks, start: check.cursor });
    return readers.watch(this.#invoker, topic, options);
  }

  /**
   * Passes each message to a handler, one at a time and in order, and acknowledges it once the handler has returned.
   *
   * The cluster stores the position under the name `consumer`. Finished messages are acknowledged together within about
   * a second, and when the call ends, so a crash can repeat the last ones. The call waits for the topic and through
   * outages like {@link watch}, and ends only with an error, such as the reason of its signal.
   *
   * It waits for the lock `TOPIC:consumer:NAME`, so only one process handles messages. After a crash, the next one
   * continues within about 10 seconds. If the lock is lost, the call waits for it again after the current message.
   *
   * @throws `Error` if this client holds the consumer's lock, but you have not passed it.
   * @throws What the handler throws. The next call then starts with that message.
   */
  async consume(topic: string, consumer: string, handler: MessageHandler, options: ConsumeOptions = {}): Promise<void> {
    check.name('topic', topic);
    check.name('consumer', consumer);
    check.handler('handler', handler);
    check.options(options, { ...topicReadChecks, lock: check.heldLock });
    await readers.consume(this.#leases, topic, consumer, handler, options);
  }

  /**
   * Acquires a lock, and renews it until it is released. A blocked event loop can lose it. It is not reentrant.
   *
   * Waiters are served in order. Once the caller is in the queue, it keeps waiting through outages. The signal ends
   * only the wait.
   *
   * @throws `OrdoRejectedError` with `lock-held` if someone else still holds the lock after `waitMs`.
   */
  async lock(name: string, options: LockOptions = {}): Promise<HeldLock> {
    // Other lock libraries take a callback. Ignoring one would skip its work, and nobody would release the lock.
    if ([...arguments].some((argument) => typeof argument === 'function')) {
      throw new TypeError('Invalid callback. Use `await using held = await client.lock(name)` before the work.');
    }
    check.name('name', name);
    check.options(options, {
      ...callChecks,
      ttlMs: check.milliseconds(1000, 3_600_000),
      waitMs: check.milliseconds(0, Infinity),
    });
    return await new LockAcquirer(this.#leases, name, options).acquire();
  }

  /** Ends the client session, and closes the connections. Locks that are still held are lost. */
  async close(): Promise<void> {
    this.#leases.close();
    await this.#invoker.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #write<T extends RangeResponse>(path: string, options: IdempotentWriteOptions, fields?: object): Promise<T> {
    const { idempotencyKey, mustExist } = options;
    const body = { idempotencyKey, mustExist, ...fields };
    return this.#batcher.write({ method: 'POST', path, body, ...pickWriteOptions(options) }) as Promise<T>;
  }
}

/** Copies the fence, so that a later change of the caller's object cannot affect the other callers of a batch. */
function pickWriteOptions({ fence, signal }: WriteOptions): WriteOptions {
  return { fence: fence && { lockName: fence.lockName, token: fence.token }, signal };
}
