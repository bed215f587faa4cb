import { Attempts, type Failures, type Retry } from './attempts.js';
import { maxCallers, merge, split, type BatchKind, type Write } from './batch-codec.js';
import { copyError, OrdoOutcomeUnknownError } from './errors.js';
import type { RangeResponse } from './responses.js';
import { AttemptError, type Request } from './transport.js';

/** One call, with its own timeout, signal and error. */
export class Caller {
  readonly startedAt = performance.now();
  readonly result: Promise<RangeResponse>;
  /** It is undefined once the call has ended. */
  batch: Batch | undefined;
  #resolve!: (response: RangeResponse) => void;
  #reject!: (error: unknown) => void;
  readonly #onAbort = () => this.batch?.dropIfAborted(this);

  constructor(readonly write: Write) {
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    write.signal?.addEventListener('abort', this.#onAbort);
  }

  resolve(response: RangeResponse): void {
    this.#end();
    this.#resolve(response);
  }

  reject(error: unknown): void {
    this.#end();
    this.#reject(error);
  }

  #end(): void {
    this.batch = undefined;
    this.write.signal?.removeEventListener('abort', this.#onAbort);
  }
}

/**
 * One write as the cluster sees it, with one request number and one outcome. It serves one or more callers.
 *
 * While an attempt may have taken effect, every retry has the same content, even if some callers have aborted or timed
 * out. The cluster can therefore recognize it.
 */
export class Batch {
  readonly retry: Retry;
  readonly attempts: Attempts;
  private isOpen = true;
  /** The callers in the order of their shares. One that has left keeps its place until `seal` builds a new request. */
  private callers: Caller[] = [];
  private waitingCount = 0;
  private readonly abandonment = new AbortController();

  constructor(
    readonly kind: BatchKind,
    first: Caller,
    isInDoubt = false,
  ) {
    this.retry = getRetry(first.write);
    this.attempts = new Attempts(this.retry, isInDoubt);
    this.tryAdd(first);
  }

  /** Aborts when the last caller has left. */
  get signal(): AbortSignal {
    return this.abandonment.signal;
  }

  get isMerged(): boolean {
    return this.callers.length > 1;
  }

  /** The callers that still wait, in the order of their calls. */
  get waiting(): Caller[] {
    return this.callers.filter((caller) => caller.batch === this);
  }

  tryAdd(caller: Caller): boolean {
    if (!this.isOpen || this.callers.length === maxCallers[this.kind]) return false;
    caller.batch = this;
    this.callers.push(caller);
    this.waitingCount++;
    return true;
  }

  /** Keeps further callers out. */
  close(): void {
    this.isOpen = false;
  }

  /** Returns the request of the next attempt. It omits the callers that have left, unless an outcome is unknown. */
  seal(): Request {
    // The signal of a lock notices that the lock has expired only when it is read.
    for (const caller of this.callers) this.dropIfAborted(caller);
    if (!this.attempts.mayHaveTakenEffect && this.waitingCount > 0) this.callers = this.waiting;
    return merge(this.kind, this.writes);
  }

  /** Gives each waiting caller its share of a successful reply. */
  complete(reply: object): void {
    const shares = split(this.kind, this.writes, reply);
    if (!shares) {
      this.fail(
        new OrdoOutcomeUnknownError("The request may have taken effect. The member's reply does not match it."),
      );
      return;
    }
    for (const [index, share] of shares.entries()) {
      const caller = this.callers[index]!;
      if (caller.batch !== this) continue;
      // A session stores the whole reply, so a rejection in it applies to all attempts.
      if (share instanceof AttemptError) caller.reject(this.attempts.toError(share, this.retry === 'in-session'));
      else caller.resolve(share);
    }
  }

  fail(error: unknown): void {
    for (const [index, caller] of this.waiting.entries()) caller.reject(index === 0 ? error : copyError(error));
  }

  dropIfAborted(caller: Caller): void {
    const { signal } = caller.write;
    if (signal?.aborted) this.drop(caller, this.attempts.toAbortError(signal));
  }

  timeOut(caller: Caller, recentFailures: Failures): void {
    this.drop(caller, this.attempts.toTimeoutError(recentFailures));
  }

  /** Moves each waiting caller into a batch of its own. Without keys, no attempt may have taken effect. */
  split(): Batch[] {
    const isInDoubt = this.attempts.mayHaveTakenEffect;
    if (isInDoubt && this.retry !== 'by-key') throw new Error('A batch whose outcome is unknown must not be split.');
    return this.waiting.map((caller) => new Batch(this.kind, caller, isInDoubt));
  }

  private get writes(): Write[] {
    return this.callers.map((caller) => caller.write);
  }

  private drop(caller: Caller, error: unknown): void {
    if (caller.batch !== this) return;
    caller.reject(error);
    if (--this.waitingCount === 0) {
      this.close();
      this.abandonment.abort();
    }
  }
}

export function getRetry(write: Write): Retry {
  return write.body.idempotencyKey === undefined ? 'in-session' : 'by-key';
}
