import * as timers from 'node:timers/promises';

const maxConcurrentCalls = 64;

/** Waits, but returns early if the signal aborts. The caller decides what that means. */
export async function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  await timers.setTimeout(Math.max(0, milliseconds), undefined, { signal }).catch(() => {});
}

/** Keeps a burst of calls from opening a connection each. */
export class CallQueue {
  private readonly limiter = new Semaphore(maxConcurrentCalls);
  private lastSuccessAt = 0;

  constructor(private readonly timeoutMs: number) {}

  /** Returns when the last call succeeded, or 0 if that was not after the given time. */
  getLastSuccessAfter(time: number): number {
    return this.lastSuccessAt > time ? this.lastSuccessAt : 0;
  }

  /** The wait does not count against the call's timeout while earlier calls succeed. */
  async run<T>(call: (deadline: number) => Promise<T>, signal?: AbortSignal): Promise<T> {
    const startedAt = performance.now();
    await this.limiter.acquire(signal);
    try {
      const result = await call(Math.max(startedAt, this.lastSuccessAt) + this.timeoutMs);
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

  /** Returns false if the deadline has passed first. It is a value of `performance.now()`. */
  async acquire(signal?: AbortSignal, deadline?: number): Promise<boolean> {
    signal?.throwIfAborted();
    if (this.available > 0) {
      this.available--;
      return true;
    }
    return await new Promise<boolean>((resolve, reject) => {
      const leave = () => {
        this.waiters.delete(admit);
        signal?.removeEventListener('abort', abort);
        clearTimeout(timer);
      };
      const admit = () => {
        leave();
        resolve(true);
      };
      const expire = () => {
        leave();
        resolve(false);
      };
      const abort = () => {
        leave();
        reject(signal?.reason);
      };
      const timer = deadline === undefined ? undefined : setTimeout(expire, Math.max(0, deadline - performance.now()));
      signal?.addEventListener('abort', abort, { once: true });
      this.waiters.add(admit);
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
