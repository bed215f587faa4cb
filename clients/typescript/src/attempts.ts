import { OrdoOutcomeUnknownError, OrdoRejectedError, OrdoUnavailableError } from './errors.js';
import { storedRejections } from './session.js';
import { AttemptError } from './transport.js';

/**
 * Why a request is safe to send again. The caller of a harmless request does not need to know whether an attempt took
 * effect. Reads and lease requests are examples.
 */
export type Retry = 'harmless' | 'by-key' | 'in-session';

/** The latest failure at each address. */
export type Failures = ReadonlyMap<string, AttemptError>;

const sessionLosses = ['session-not-found', 'response-discarded'];

/** The session has ended, or a copy of this process uses it. No attempt of the request is ever executed in it. */
export class SessionLostError extends Error {}

/** The failed attempts of one request, and what they prove about its outcome. */
export class Attempts {
  /** Whether a member has answered that it does not have the request's route. */
  hasMetMissingRoute = false;
  /** Whether the latest attempt was sent, and has not failed. */
  private hasLiveAttempt = false;
  private readonly latest = new Map<string, AttemptError>();

  /** @param isInDoubt Whether a failed attempt may have taken effect. */
  constructor(
    private readonly retry: Retry,
    private isInDoubt = false,
  ) {}

  get mayHaveTakenEffect(): boolean {
    return this.isInDoubt || this.hasLiveAttempt;
  }

  /** Awaits the response to an attempt, which may take effect in the meantime. */
  async track<T>(response: Promise<T>): Promise<T> {
    this.hasLiveAttempt = this.retry !== 'harmless';
    try {
      return await response;
    } catch (failure) {
      this.isInDoubt ||= this.hasLiveAttempt && !provesNoEffect(failure);
      this.hasLiveAttempt = false;
      throw failure;
    }
  }

  /** Returns the error that ends the request, or undefined if another attempt may succeed. */
  record(address: string, failure: AttemptError, wasSent: boolean, addresses: string[]): Error | undefined {
    this.latest.set(address, failure);
    // The session has stored another request under this number, so it has not executed an earlier attempt either.
    if (failure.code === 'request-number-reused') {
      this.isInDoubt = false;
      return new SessionLostError();
    }
    if (this.retry === 'in-session' && sessionLosses.includes(failure.code)) {
      return this.mayHaveTakenEffect ? outcomeUnknown(failure.message) : new SessionLostError();
    }
    if (failure.kind !== 'rejected' || failure.code === 'response-quota-exceeded') return undefined;
    this.hasMetMissingRoute ||= failure.isMissingRoute;
    // Only a newer member can tell what has become of the earlier attempt. With keys, single requests can too.
    if (failure.isMissingRoute && this.mayHaveTakenEffect && this.retry === 'in-session') return undefined;
    const isInOtherCluster = (other: string) => this.latest.get(other)?.code === 'cluster-mismatch';
    if (isInOtherCluster(address) && !addresses.every(isInOtherCluster)) return undefined;

    const isStored = wasSent && this.retry === 'in-session' && storedRejections.has(failure.code);
    if (isStored) this.isInDoubt = false;
    return this.toError(failure, isStored);
  }

  /** Returns the caller's error for a failure that is final. */
  toError(failure: AttemptError, appliesToAllAttempts: boolean): Error {
    if (failure.kind !== 'rejected') return outcomeUnknown(failure.message);
    return this.isInDoubt && !appliesToAllAttempts
      ? outcomeUnknown(`Its retry was rejected. ${failure.message}`)
      : Object.assign(new OrdoRejectedError(failure.message, failure.code), failure.storedDocument);
  }

  throwIfAborted(signal?: AbortSignal): void {
    if (signal?.aborted) throw this.toAbortError(signal);
  }

  toAbortError(signal: AbortSignal): unknown {
    return this.mayHaveTakenEffect ? outcomeUnknown('The call was aborted.', { cause: signal.reason }) : signal.reason;
  }

  /** @param recentFailures Those of other requests. They explain the timeout of a request that had to wait for them. */
  toTimeoutError(recentFailures: Failures): Error {
    const failures = this.latest.size > 0 ? this.latest : recentFailures;
    const reasons = [...failures].map(([address, failure]) => `${address}: ${failure.message}`);
    const detail = ['No member returned a result in time.', ...reasons].join(' ');
    if (this.mayHaveTakenEffect) return outcomeUnknown(detail);
    // After a restore, some of the old addresses may be gone for good.
    const responses = [...failures.values()].filter((failure) => failure.isFromMember);
    const isMismatch = responses.length > 0 && responses.every(({ code }) => code === 'cluster-mismatch');
    return isMismatch ? new OrdoRejectedError(detail, 'cluster-mismatch') : new OrdoUnavailableError(detail);
  }
}

function provesNoEffect(failure: unknown): boolean {
  if (!(failure instanceof AttemptError)) return false;
  return failure.kind === 'rejected' || failure.kind === 'unavailable' || sessionLosses.includes(failure.code);
}

function outcomeUnknown(detail: string, options?: ErrorOptions): Error {
  return new OrdoOutcomeUnknownError(`The request may have taken effect. ${detail}`, options);
}
