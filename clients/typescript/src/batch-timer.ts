import type { Failures } from './attempts.js';
import type { Batch, Caller } from './batch.js';
import { setTimeoutAfterIo } from './waiting.js';

/** Ends the wait of each caller of a batch at that caller's own deadline. */
export class BatchTimer {
  private timer: NodeJS.Timeout | undefined;
  /** The deadline of the request. The callers that have this deadline get the request's own error. */
  private finalDeadline = Infinity;

  /** @param getProgressAt Returns when a request ahead of the batch last ended well, which restarts the timeouts. */
  constructor(
    private readonly batch: Batch,
    private readonly timeoutMs: number,
    private readonly recentFailures: Failures,
    private getProgressAt: () => number,
  ) {
    this.check();
  }

  /** Fixes the deadlines, because the batch has its turn. Returns the latest one. */
  fixDeadlines(): number {
    const progressAt = this.getProgressAt();
    this.getProgressAt = () => progressAt;
    const last = this.batch.waiting.at(-1);
    this.finalDeadline = last ? this.getDeadline(last) : 0;
    return this.finalDeadline;
  }

  stop(): void {
    clearTimeout(this.timer);
    this.finalDeadline = 0;
  }

  private check(): void {
    for (const caller of this.batch.waiting) {
      const deadline = this.getDeadline(caller);
      if (deadline >= this.finalDeadline) return;
      const remainingMs = deadline - performance.now();
      if (remainingMs > 0) {
        this.timer = setTimeoutAfterIo(() => this.check(), remainingMs);
        return;
      }
      this.batch.timeOut(caller, this.recentFailures);
    }
  }

  private getDeadline(caller: Caller): number {
    return Math.max(caller.startedAt, this.getProgressAt()) + this.timeoutMs;
  }
}
