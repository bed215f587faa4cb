/** The credentials and timeouts of a client. */
export interface ClientOptions {
  /** The bearer token, or a function that returns the current one. With a function, calls do not share requests. */
  token?: string | (() => string);
  /**
   * The path of a file with the bearer token, instead of `token`. The client reads it for each attempt, and keeps the
   * last token while the file is missing or empty.
   */
  tokenFile?: string;
  /** The path of a PEM file with the CAs that verify the members, instead of the CAs that Node.js trusts. */
  caCertificate?: string;
  /** The path of a PEM file with a certificate that authenticates the client. */
  certificate?: string;
  /** The path of an unencrypted PEM file with the private key of that certificate. */
  certificateKey?: string;
  /** Whether the token may be sent without TLS to addresses other than loopback. The default is false. */
  allowInsecureToken?: boolean;
  /** The UUID of the expected cluster. By default, the client stays with the first cluster that it reaches. */
  clusterId?: string;
  /** How long a call is retried, from 10 to 600,000. The default is 10,000. */
  timeoutMs?: number;
  /**
   * When the client leaves a member that does not respond, from 100 to 600,000. The default is 2,000. It includes the
   * time to send a request, so raise it to publish large messages over a slow network.
   */
  stallTimeoutMs?: number;
}

export interface CallOptions {
  /**
   * Ends the call with the signal's reason. A write that was already sent ends with `OrdoOutcomeUnknownError`, whose
   * `cause` is that reason.
   */
  signal?: AbortSignal;
}

export interface WriteOptions extends CallOptions {
  /** The `fence` of a lock that must still be held when the cluster applies the write. */
  fence?: LockFence;
}

export interface IdempotentWriteOptions extends WriteOptions {
  /**
   * 1 to 200 visible ASCII characters. The same call with the same key gets the same result, even in another process.
   * A key lasts 7 days by default. That of a document number does not expire.
   */
  idempotencyKey?: string;
  /** Whether a missing sequence or topic is rejected instead of created. Document numbers never create a sequence. */
  mustExist?: boolean;
}

export interface NumberOptions extends IdempotentWriteOptions {
  /** Selects the counter if the format contains `{series}`. */
  series?: string;
  /** Names the document in the register, such as the ID of an order. It has up to 100 characters. */
  reference?: string;
}

/** When the numbering of documents restarts. */
export type NumberPeriod = 'never' | 'year' | 'quarter' | 'month' | 'week' | 'day';

/** The settings of a new sequence. Those after `format` need a format. */
export interface SequenceOptions extends WriteOptions {
  /** The first ID, from 0. With a format, it is the first ID of each period. The default is 1. */
  start?: bigint;
  /** The distance between IDs, from 1 to 1,000,000,000. The default is 1, which is the only value with a format. */
  step?: bigint;
  /** How long idempotency keys are kept, from 1 second to 30 days. The default is 7 days, or the current value. */
  keyRetentionMs?: number;
  /** Makes the sequence issue document numbers, such as `INV-{yyyy}-{id:00000}`. */
  format?: string;
  /** The default is `never`. */
  period?: NumberPeriod;
  /** The month and day on which a year starts, such as `07-01`. The default is `01-01`. */
  yearStart?: string;
  /** Whether no number may be dated earlier than the one before it. */
  chronological?: boolean;
  /** The first IDs of individual periods, such as `{ 2026: 17n }`. */
  periodStartIds?: Record<string, bigint>;
  /** The maximum length of a number, from 1 to 200. */
  maxLength?: number;
}

export interface DeleteSequenceOptions extends WriteOptions {
  /** Also forgets the name, even if the sequence was deleted earlier. It can then start over and repeat its numbers. */
  purge?: boolean;
}

/** Selects the entries of a register that match all given filters. */
export interface ListEntriesOptions extends CallOptions {
  /** Such as `2026` or `2026-12`. */
  period?: string;
  series?: string;
  /** Finding a reference takes a scan, so select a period too. */
  reference?: string;
  idempotencyKey?: string;
}

export interface PublishOptions extends IdempotentWriteOptions {
  /** The media type, such as `application/json`. */
  contentType?: string;
  /** Up to 8,192 bytes of metadata. Their names follow the rules for the names of sequences. */
  headers?: Record<string, string>;
}

export interface TopicReadOptions extends CallOptions {
  /** Whether a missing topic is rejected with `topic-not-found`. By default, the reader waits for it. */
  mustExist?: boolean;
}

export interface WatchOptions extends TopicReadOptions {
  /** The default is the oldest retained message. */
  start?: TopicCursor;
}

/** Processes a message. If it returns a promise, the message is finished once that promise is fulfilled. */
export type MessageHandler = (message: TopicMessage) => unknown;

export interface ConsumeOptions extends TopicReadOptions {
  /**
   * A held lock to use instead of the consumer's own. Once it is lost, `consume` throws `OrdoRejectedError` with
   * `stale-fencing-token`.
   */
  lock?: HeldLock;
}

export interface LockOptions extends CallOptions {
  /** When the lock of a dead holder is released, from 1,000 to 3,600,000. The default is 10,000. */
  ttlMs?: number;
  /** How long to wait for the lock. By default, there is no limit. */
  waitMs?: number;
}

/** The settings and the state of a sequence. Those for document numbers are undefined without a format. */
export interface SequenceInfo {
  readonly name: string;
  readonly start: bigint;
  readonly step: bigint;
  /** The last ID that was issued, or `start - step` before the first. */
  readonly lastId: bigint;
  /** It is undefined if the sequence was deleted right after its creation. */
  readonly keyRetentionMs?: number;
  /** The newest format. */
  readonly format?: string;
  /** The last document number of the newest period that has one. */
  readonly lastNumber?: string;
  readonly period?: NumberPeriod;
  readonly yearStart?: string;
  readonly chronological?: boolean;
  readonly maxLength?: number;
  /** Whether the sequence issues no numbers until it is resumed after a restore. */
  readonly suspended: boolean;
  /** The start of the hour of the last use. It is undefined while a member runs version 1.0.0-rc.1. */
  readonly lastUsedAt?: Date;
  /** Whether `createSequence` found the sequence instead of creating it. Only that method sets it. */
  readonly alreadyExisted?: boolean;
}

/** The IDs `first`, `first + step` and so on, up to and including `last`. */
export interface IdRange {
  readonly first: bigint;
  readonly last: bigint;
  readonly step: bigint;
  /** Whether an earlier request with the same idempotency key had received these IDs. */
  readonly replayed: boolean;
}

/** A number from a sequence with a format. */
export interface DocumentNumber {
  /** The text for the document, such as `INV-2026-00017`. */
  readonly number: string;
  /** The counter within the period and series, such as `17n`. */
  readonly id: bigint;
  /** The date for the document. In a chronological sequence, it can be later than the requested date. */
  readonly date: string;
  /** Whether an earlier request with the same idempotency key had received this number. */
  readonly replayed: boolean;
}

/** One document number, or a range of skipped numbers. */
export interface RegisterEntry {
  readonly number: string;
  readonly id: bigint;
  readonly period?: string;
  readonly series?: string;
  /** It is undefined if the number was skipped or restored. */
  readonly date?: string;
  readonly kind: 'issued' | 'void' | 'skipped' | 'restored';
  /** The end of a range. It is undefined if the entry has only one number. */
  readonly lastNumber?: string;
  readonly lastId?: bigint;
  /** When the number was issued, skipped or accounted for after a restore. */
  readonly createdAt: Date;
  readonly createdBy?: string;
  /** The subject of the JSON Web Token with which the number was skipped or accounted for. */
  readonly createdBySubject?: string;
  /** Why the number was skipped or accounted for. */
  readonly reason?: string;
  readonly reference?: string;
  readonly idempotencyKey?: string;
  readonly voidedAt?: Date;
  readonly voidedBy?: string;
  readonly voidedBySubject?: string;
  /** It is undefined unless the number is void. */
  readonly voidReason?: string;
}

/** Where a read continues. The topic's ID reveals whether the topic was recreated or restored in the meantime. */
export interface TopicCursor {
  readonly offset: bigint;
  readonly topicId: bigint;
}

/** A message of a topic. Offsets start at 1, and have no gaps. */
export interface TopicMessage {
  readonly offset: bigint;
  readonly data: Uint8Array;
  /** The data, decoded as UTF-8. */
  readonly text: string;
  readonly contentType: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly publishedAt: Date;
  /** The cursor of the following message. */
  readonly nextCursor: TopicCursor;
}

/** Makes a write fail with `stale-fencing-token` unless the token still holds the lock. */
export interface LockFence {
  readonly lockName: string;
  /** The fencing token. It is greater than the tokens of all earlier holders. */
  readonly token: bigint;
}

/** One acquisition of a lock. It keeps the process running until it is released or lost. */
export interface HeldLock extends AsyncDisposable {
  /** Pass this to writes, or let your database check its token. A process can pause right after `isHeld`. */
  readonly fence: LockFence;
  /** Whether the lock is neither lost nor released. It reads the clock, so it is correct after a blocked event loop. */
  readonly isHeld: boolean;
  /** Aborts when `isHeld` becomes false. Its `aborted` and `throwIfAborted` read the clock too. */
  readonly lost: AbortSignal;
  /** Releases the lock, like disposal. If the cluster is unavailable, the lock expires by itself. */
  release(): Promise<void>;
}
