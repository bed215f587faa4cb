import { setImmediate } from 'node:timers/promises';
import { classify, getMergeKey, type Write } from './batch-codec.js';
import { BatchTimer } from './batch-timer.js';
import { Batch, Caller, getRetry } from './batch.js';
import { isRejection, OrdoRejectedError } from './errors.js';
import type { Invoker } from './invoker.js';
import type { RangeResponse } from './responses.js';

/** These rejections can be due to one of the callers, or to their number. The others apply to each caller alike. */
const partialRejections = ['invalid', 'exhausted', 'quota-exceeded'];
/** How long the client sends no groups after it has met a member without their route. */
const groupPauseMs = 600_000;

/** The batches of writes that can be merged with each other. They are sent one after another. */
interface Queue {
  newest: Batch;
  /** Is fulfilled when the newest batch has ended. */
  ended?: Promise<void>;
  /** When a member last answered one of the batches. */
  answeredAt: number;
}

/**
 * Lets each caller join the open batch of its sequence or topic.
 *
 * A batch is open until the batch before it has ended. Without one, it is sent at once. The client therefore never
 * delays a request to fill a batch. A batch needs no timer before its turn, because the batch before it has an earlier
 * deadline.
 */
export class Batcher {
  private readonly queues = new Map<string, Queue>();
  private groupsPausedUntil = 0;

  constructor(private readonly invoker: Invoker) {}

  write(write: Write): Promise<RangeResponse> {
    // A token function must run in the context of each caller, because it can depend on that caller's user.
    const kind = this.invoker.settings.hasTokenFunction ? undefined : classify(write);
    if (!kind || (kind === 'group' && this.areGroupsPaused)) return this.invoker.call(write, getRetry(write));
    write.signal?.throwIfAborted();
    this.invoker.checkOpen();

    const caller = new Caller(write);
    const key = getMergeKey(kind, write);
    const queue = this.queues.get(key);
    if (!queue?.newest.tryAdd(caller)) this.enqueue(key, new Batch(kind, caller));
    return caller.result;
  }

  private get areGroupsPaused(): boolean {
    return performance.now() < this.groupsPausedUntil;
  }

  private enqueue(key: string, batch: Batch): void {
    const queue = this.queues.get(key) ?? { newest: batch, answeredAt: 0 };
    this.queues.set(key, queue);
    queue.newest = batch;
    queue.ended = this.sendInTurn(key, queue, batch);
  }

  /** It runs in the asynchronous context of the batch's first caller, so tracing assigns the request to that call. */
  private async sendInTurn(key: string, queue: Queue, batch: Batch): Promise<void> {
    if (queue.ended) await queue.ended;
    await this.send(queue, batch);
    // The callers have their results, but have not run yet. Those that call again at once can join the next batch.
    if (batch.isMerged || queue.newest !== batch) await setImmediate();
    if (queue.newest === batch) this.queues.delete(key);
  }

  /** Ends the call of every caller of the batch. It never throws. */
  private async send(queue: Queue, batch: Batch): Promise<void> {
    try {
      const needsPausedRoute = batch.kind === 'group' && batch.isMerged && this.areGroupsPaused;
      if (needsPausedRoute) return await this.sendSingly(queue, batch);
      batch.complete(await this.request(queue, batch));
      queue.answeredAt = performance.now();
    } catch (error) {
      if (error instanceof OrdoRejectedError) queue.answeredAt = performance.now();
      if (batch.attempts.hasMetMissingRoute) this.groupsPausedUntil = performance.now() + groupPauseMs;
      if (shouldSplit(batch, error)) {
        await this.sendSingly(queue, batch);
      } else {
        batch.fail(error);
      }
    }
  }

  private async sendSingly(queue: Queue, batch: Batch): Promise<void> {
    batch.close();
    const parts = batch.split();
    if (batch.kind === 'group' && this.areGroupsPaused) {
      await Promise.all(parts.map((part) => this.send(queue, part)));
    } else {
      // If only some of the calls can succeed, they are the earliest ones.
      for (const part of parts) await this.send(queue, part);
    }
  }

  private async request(queue: Queue, batch: Batch): Promise<object> {
    const { calls, settings, recentFailures } = this.invoker;
    const queuedAt = performance.now();
    const timer = new BatchTimer(batch, settings.timeoutMs, recentFailures, () =>
      Math.max(queue.answeredAt, calls.getLastSuccessAfter(queuedAt)),
    );
    try {
      return await calls.runWithoutTimeout(() => {
        batch.close();
        const request = { ...batch.seal(), signal: batch.signal, attempts: batch.attempts, seal: () => batch.seal() };
        return this.invoker.sendNow<object>(request, timer.fixDeadlines(), batch.retry);
      }, batch.signal);
    } finally {
      batch.close();
      timer.stop();
    }
  }
}

function shouldSplit({ isMerged, retry, attempts }: Batch, error: unknown): boolean {
  if (!isMerged) return false;
  // The cluster recognizes a key in any request, so these calls can be regrouped even if they may have taken effect.
  if (retry === 'by-key' && attempts.hasMetMissingRoute) return true;
  // A member without the route for groups also answers `invalid`.
  return isRejection(error, ...partialRejections) && !attempts.mayHaveTakenEffect;
}
