import * as timers from 'node:timers/promises';

const maxConcurrentCalls = 64;

/** Waits, but returns early if the signal aborts. The caller decides what that means. */
export async function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  await timers.setTimeout(Math.max(0, milliseconds), undefined, { signal }).catch(() => {});
}

/** After a blocked event loop, timers run before I/O. This one gives a response that has already arrived its turn. */
export function setTimeoutAfterIo(callback: () => void, milliseconds: number): NodeJS.Timeout {
  return setTimeout(() => setImmediate(callback), Math.ceil(milliseconds));
}

/** Keeps a burst of calls from opening a connection each. */
export class CallQueue {
  private readonly limiter = new Semaphore(maxConcurrentCalls);
  private lastSuccessAt = 0;

  /** @param createTimeoutError Returns the error of a call whose timeout has passed before its turn. */
  constructor(
    private readonly timeoutMs: number,
    private readonly createTimeoutError: () => Error,
  ) {}

  /** Returns when the last call succeeded, or 0 if that was not after the given time. */
  getLastSuccessAfter(time: number): number {
    return this.lastSuccessAt > time ? this.lastSuccessAt : 0;
  }

  /** The wait does not count against the call's timeout while earlier calls succeed. */
  async run<T>(call: (deadline: number) => Promise<T>, signal?: AbortSignal): Promise<T> {
    const startedAt = performance.now();
    const getDeadline = () => Math.max(startedAt, this.lastSuccessAt) + this.timeoutMs;
    // The calls ahead can have later deadlines, because a batch has that of its latest caller.
    if (!(await this.limiter.acquire(signal, getDeadline))) throw this.createTimeoutError();
    return await this.useTurn(() => call(getDeadline()));
  }

  /** Waits until the signal aborts, for a call that keeps its own deadlines. */
  async runWithoutTimeout<T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> {
    await this.limiter.acquire(signal);
    return await this.useTurn(call);
  }

  private async useTurn<T>(call: () => Promise<T>): Promise<T> {
    try {
      const result = await call();
      this.lastSuccessAt = performance.now();
      return result;
    } finally {
      this.limiter.release();
    }
  }
}

/** A semaphore that serves its waiters in order. */
export class Semaphore {
  private readonly waiters = new Set<() => void>();

  constructor(private available: number) {}

  /** Returns false if the deadline has passed first. It is a value of `performance.now()`, and can move forward. */
  async acquire(signal?: AbortSignal, getDeadline?: () => number): Promise<boolean> {
    signal?.throwIfAborted();
    if (this.available > 0) {
      this.available--;
      return true;
    }
    return await new Promise<boolean>((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined;
      const leave = () => {
        this.waiters.delete(admit);
        signal?.removeEventListener('abort', abort);
        clearTimeout(timer);
      };
      const admit = () => {
        leave();
        resolve(true);
      };
      const startTimer = (deadline: number) => {
        timer = setTimeoutAfterIo(() => expireUnlessMoved(deadline), Math.max(0, deadline - performance.now()));
      };
      const expireUnlessMoved = (deadline: number) => {
        if (!this.waiters.has(admit)) return;
        const latest = getDeadline?.() ?? deadline;
        if (latest > deadline) return startTimer(latest);
        leave();
        resolve(false);
      };
      const abort = () => {
        leave();
        reject(signal?.reason);
      };
      signal?.addEventListener('abort', abort, { once: true });
      this.waiters.add(admit);
      if (getDeadline) startTimer(getDeadline());
    });
  }

  release(): void {
    const [admit] = this.waiters;
    if (admit) {
      admit();
    } else {
      this.available++;
    }
  }
}
