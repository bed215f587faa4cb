import { OrdoOutcomeUnknownError, OrdoRejectedError, OrdoUnavailableError } from './errors.js';
import { storedRejections } from './session.js';
import type { AttemptError } from './transport.js';

/**
 * Why a request is safe to send again. The caller of a harmless request does not need to know whether an attempt took
 * effect. Reads and lease requests are examples.
 */
export type Retry = 'harmless' | 'by-key' | 'in-session';

/** The session has ended, or a copy of this process uses it. No attempt of the request is ever executed in it. */
export class SessionLostError extends Error {}

/** The failed attempts of one request, and what they prove about its outcome. */
export class Attempts {
  private mayHaveTakenEffect = false;
  private readonly latest = new Map<string, AttemptError>();

  constructor(private readonly retry: Retry) {}

  /** Returns the error that ends the request, or undefined if another attempt may succeed. */
  record(address: string, failure: AttemptError, wasSent: boolean, addresses: string[]): Error | undefined {
    this.latest.set(address, failure);
    // The session has stored another request under this number, so it has not executed an earlier attempt either.
    if (failure.code === 'request-number-reused') return new SessionLostError();
    if (this.retry === 'in-session' && ['session-not-found', 'response-discarded'].includes(failure.code)) {
      return this.mayHaveTakenEffect ? outcomeUnknown(failure.message) : new SessionLostError();
    }
    if (failure.kind !== 'rejected') {
      this.mayHaveTakenEffect ||= wasSent && failure.kind !== 'unavailable' && this.retry !== 'harmless';
      return undefined;
    }
    if (failure.code === 'response-quota-exceeded') return undefined;
    const isInOtherCluster = (other: string) => this.latest.get(other)?.code === 'cluster-mismatch';
    if (isInOtherCluster(address) && !addresses.every(isInOtherCluster)) return undefined;

    const appliesToAllAttempts = wasSent && this.retry === 'in-session' && storedRejections.has(failure.code);
    return this.mayHaveTakenEffect && !appliesToAllAttempts
      ? outcomeUnknown(`Its retry was rejected. ${failure.message}`)
      : Object.assign(new OrdoRejectedError(failure.message, failure.code), failure.storedDocument);
  }

  throwIfAborted(signal?: AbortSignal): void {
    if (signal?.aborted) {
      throw this.mayHaveTakenEffect ? outcomeUnknown('The call was aborted.', { cause: signal.reason }) : signal.reason;
    }
  }

  toTimeoutError(): Error {
    const reasons = [...this.latest].map(([address, failure]) => `${address}: ${failure.message}`);
    const detail = ['No member returned a result in time.', ...reasons].join(' ');
    if (this.mayHaveTakenEffect) return outcomeUnknown(detail);
    // After a restore, some of the old addresses may be gone for good.
    const responses = [...this.latest.values()].filter((failure) => failure.isFromMember);
    const isMismatch = responses.length > 0 && responses.every(({ code }) => code === 'cluster-mismatch');
    return isMismatch ? new OrdoRejectedError(detail, 'cluster-mismatch') : new OrdoUnavailableError(detail);
  }
}

function outcomeUnknown(detail: string, options?: ErrorOptions): Error {
  return new OrdoOutcomeUnknownError(`The request may have taken effect. ${detail}`, options);
}
