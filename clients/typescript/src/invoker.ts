import { Attempts, SessionLostError, type Retry } from './attempts.js';
import { OrdoError, OrdoUnavailableError, warn } from './errors.js';
import { Members } from './members.js';
import { createNonce } from './nonce.js';
import { Session } from './session.js';
import type { Settings } from './settings.js';
import { AttemptError, Transport, type Headers, type Request } from './transport.js';
import { CallQueue, Semaphore, sleep } from './waiting.js';

/** How long one long poll waits. A frozen member is noticed only when its response is overdue. */
export const pollWaitMs = 2000;
const minAttemptMs = 5;
const initialDelayMs = 10;
const maxDelayMs = 250;
/** A function can return a new token each time. If all are invalid, the caller must get the rejection. */
const maxTokenRetries = 3;

/** Retries requests on all members. Deadlines are values of `performance.now()`. */
export class Invoker {
  readonly calls: CallQueue;
  /** The failure at each address that has made a request fail over, since the last attempt that succeeded. */
  readonly recentFailures = new Map<string, AttemptError>();
  private readonly transport: Transport;
  private readonly members: Members;
  private readonly cleanups: CallQueue;
  private readonly sessionMutex = new Semaphore(1);
  private session: Session | undefined;
  private isClosed = false;

  constructor(readonly settings: Settings) {
    this.transport = new Transport(settings.secureContext);
    this.members = new Members(settings, this.transport);
    this.calls = new CallQueue(settings.timeoutMs, () => this.toUnsentError());
    // A cleanup must not delay its caller for long, but allows for one frozen member.
    const cleanupTimeoutMs = Math.min(settings.timeoutMs, 2 * settings.stallTimeoutMs);
    this.cleanups = new CallQueue(cleanupTimeoutMs, () => this.toUnsentError());
  }

  /** Sends a request that the member answers at once. In a burst, it waits for its turn. */
  call<T>(request: Request, retry: Retry = 'harmless'): Promise<T> {
    return this.calls.run((deadline) => this.sendNow<T>(request, deadline, retry), request.signal);
  }

  /** Sends a request that has its turn in `calls`. */
  sendNow<T>(request: Request, deadline: number, retry: Retry): Promise<T> {
    // The error of a closed client would wrongly mean that the request had no effect.
    if (!request.attempts?.mayHaveTakenEffect) this.checkOpen();
    return retry === 'in-session' ? this.sendInSession<T>(request, deadline) : this.send<T>(request, deadline, retry);
  }

  /** Sends a harmless request, and waits through outages. Its `beforeAttempt` can end the wait by throwing. */
  async poll<T>(request: Request): Promise<T> {
    while (true) {
      this.checkOpen();
      try {
        return await this.send<T>(request, performance.now() + this.settings.timeoutMs + (request.waitMs ?? 0));
      } catch (error) {
        request.signal?.throwIfAborted();
        if (!(error instanceof OrdoUnavailableError)) throw error;
        warn('Waiting for the cluster.', error);
      }
    }
  }

  /** Sends a harmless request whose failure the caller could not handle. Errors of the application pass through. */
  async cleanUp(request: Request): Promise<void> {
    try {
      await this.cleanups.run((deadline) => this.send(request, deadline));
    } catch (error) {
      if (!(error instanceof OrdoError)) throw error;
    }
  }

  /** Tries the members in turn, until there is a result or the deadline passes. */
  async send<T>(request: Request, deadline: number, retry: Retry = 'harmless', getSession?: () => object): Promise<T> {
    let token = this.settings.getToken();
    let tokenRetries = 0;
    const attempts = request.attempts ?? new Attempts(retry);
    const getTimeout = () =>
      Math.max(minAttemptMs, Math.min(this.settings.stallTimeoutMs, deadline - performance.now()));

    for (const delayMs of delaysUntil(deadline)) {
      request.beforeAttempt?.();
      const address = this.members.addresses[0]!;
      const credentials: Headers = token ? { Authorization: `Bearer ${token}` } : {};
      let wasSent = false;
      try {
        const problem = await this.members.probe(address, credentials, getTimeout(), request.signal);
        if (problem !== undefined && retry !== 'harmless') throw new AttemptError('unavailable', problem);
        const content = { session: getSession?.(), ...request, ...request.seal?.() };
        attempts.throwIfAborted(request.signal);
        wasSent = true;
        const response = await attempts.track(this.members.send<T>(address, content, credentials, getTimeout()));
        this.recentFailures.clear();
        return response;
      } catch (failure) {
        if (!(failure instanceof AttemptError)) throw failure;
        // The attempt had no effect, and the member works. A token can expire during a long poll.
        if (failure.code === 'unauthenticated' && tokenRetries < maxTokenRetries) {
          const rejectedToken = token;
          token = this.refreshToken(token);
          if (token !== rejectedToken) {
            tokenRetries++;
            attempts.throwIfAborted(request.signal);
            continue;
          }
        }
        const error = attempts.record(address, failure, wasSent, this.members.addresses);
        if (error) throw error;
        attempts.throwIfAborted(request.signal);
        if (failure.code !== 'response-quota-exceeded') {
          this.recentFailures.set(address, failure);
          this.members.failOver(address);
        }
      }
      await sleep(delayMs, request.signal);
      attempts.throwIfAborted(request.signal);
      token = this.refreshToken(token);
    }
    throw attempts.toTimeoutError(this.recentFailures);
  }

  async close(): Promise<void> {
    const session = this.session;
    this.isClosed = true;
    this.session = undefined;
    try {
      // Calls in progress still need the session. It then expires by itself.
      if (session?.isIdle) await this.cleanUp({ method: 'DELETE', path: `sessions/${session.id}` });
    } finally {
      this.transport.close();
    }
  }

  checkOpen(): void {
    if (this.isClosed) throw new Error('The Ordo client is closed. Create a new one.');
  }

  private refreshToken(previous: string | undefined): string | undefined {
    try {
      return this.settings.getToken();
    } catch {
      // The error of a token function would hide whether an earlier attempt has taken effect.
      return previous;
    }
  }

  private async sendInSession<T>(request: Request, deadline: number): Promise<T> {
    const nonce = createNonce();
    for (const delayMs of delaysUntil(deadline)) {
      const session = this.session ?? (await this.createSession(deadline, request.signal));
      const number = session.beginRequest();
      if (number !== undefined) {
        try {
          return await this.send<T>(request, deadline, 'in-session', () => session.identify(number, nonce));
        } catch (error) {
          if (!(error instanceof SessionLostError)) throw error;
          // The session is not deleted, because a copy of this process may still use it.
          if (this.session === session) this.session = undefined;
        } finally {
          session.completeRequest(number);
        }
      }
      await sleep(delayMs, request.signal);
      request.signal?.throwIfAborted();
    }
    if (this.recentFailures.size > 0) throw this.toUnsentError();
    throw new OrdoUnavailableError(
      "The request had no effect. Earlier calls used up its timeout, or the cluster keeps evicting the client's " +
        "session. Check the cluster's health and the user's quota.",
    );
  }

  private async createSession(deadline: number, signal?: AbortSignal): Promise<Session> {
    // The holder can have a later deadline, because a batch does not take its turn in the order of the calls.
    if (!(await this.sessionMutex.acquire(signal, () => deadline))) throw this.toUnsentError();
    try {
      if (this.session === undefined) {
        const { id } = await this.send<{ id: string }>({ method: 'POST', path: 'sessions', signal }, deadline);
        this.session = new Session(id);
      }
      return this.session;
    } finally {
      this.sessionMutex.release();
    }
  }

  /** Returns the error of a request that has used up its timeout without any effect. */
  private toUnsentError(): Error {
    return new Attempts('harmless').toTimeoutError(this.recentFailures);
  }
}

/** Yields the delay after each attempt, as an exponential backoff with jitter, while there is time for one. */
function* delaysUntil(deadline: number): Generator<number> {
  for (let bound = initialDelayMs; ; bound = Math.min(2 * bound, maxDelayMs)) {
    const remaining = deadline - performance.now();
    if (remaining <= minAttemptMs) return;
    yield Math.min(remaining, (bound * (1 + Math.random())) / 2);
  }
}
