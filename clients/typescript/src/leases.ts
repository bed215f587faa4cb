import { setMaxListeners } from 'node:events';
import { OrdoRejectedError, warn } from './errors.js';
import type { Invoker } from './invoker.js';
import { formatDuration, type Request } from './transport.js';
import { sleep } from './waiting.js';

/** The part of the time to live (TTL) that the client relies on. The rest covers clock drift and late timers. */
const usableFraction = 0.9;
const renewalsPerTtl = 4;
const maxLeasesPerRenewal = 1000;
const checkIntervalMs = 50;

/** Tracks until when the client may rely on a lease. The clock decides that, and the timer only notifies listeners. */
export class Lease {
  readonly ended: AbortSignal;
  /** The lock that has been granted to this lease. */
  lockName: string | undefined;
  private readonly controller = new AbortController();
  private hasEnded = false;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    readonly id: string,
    readonly ttlMs: number,
    private renewedAt: number,
  ) {
    // Code that has just blocked the event loop can read the signal before the overdue timer has run.
    const signal = this.controller.signal;
    this.ended = Object.defineProperties(signal, {
      aborted: { get: () => !this.isValid },
      throwIfAborted: {
        value: () => {
          if (signal.aborted) throw signal.reason;
        },
      },
    });
    setMaxListeners(0, signal);
    this.extend(renewedAt);
  }

  get isValid(): boolean {
    if (this.remainingMs <= 0) this.end();
    return !this.hasEnded;
  }

  get needsRenewal(): boolean {
    return performance.now() >= this.renewedAt + this.ttlMs / renewalsPerTtl;
  }

  /** The cluster has restarted the TTL at some time since the request was sent, so only that time is safe. */
  extend(sentAt: number): void {
    if (!this.isValid) return;
    this.renewedAt = sentAt;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.end(), this.remainingMs);
  }

  end(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    clearTimeout(this.timer);
    this.controller.abort(
      new OrdoRejectedError('The lock is no longer held. Acquire it again.', 'stale-fencing-token'),
    );
  }

  private get remainingMs(): number {
    return this.renewedAt + usableFraction * this.ttlMs - performance.now();
  }
}

/** The leases of one client. While there are any, one loop renews them together. */
export class Leases {
  private readonly leases = new Set<Lease>();
  private readonly closing = new AbortController();
  private isRenewing = false;

  constructor(readonly invoker: Invoker) {}

  async create(ttlMs: number, signal?: AbortSignal): Promise<Lease> {
    // Each attempt creates its own lease, so the time before the successful attempt does not count.
    let requestedAt = 0;
    const beforeAttempt = () => (requestedAt = performance.now());
    const query = { ttl: formatDuration(ttlMs) };
    const { id } = await this.invoker.call<{ id: string }>({
      method: 'POST',
      path: 'leases',
      query,
      signal,
      beforeAttempt,
    });
    const lease = new Lease(id, ttlMs, requestedAt);
    this.leases.add(lease);
    if (!this.isRenewing) void this.keepAlive();
    return lease;
  }

  /** Ends a lease, which releases its lock. If the cluster is unavailable, the lease expires by itself. */
  async delete(lease: Lease): Promise<void> {
    lease.end();
    await this.invoker.cleanUp({ method: 'DELETE', path: `leases/${lease.id}` });
  }

  holds(lockName: string): boolean {
    return [...this.leases].some((lease) => lease.lockName === lockName && lease.isValid);
  }

  /** Tells all holders that their locks are lost. Each lock stays taken until its holder releases it or it expires. */
  close(): void {
    this.closing.abort();
    for (const lease of this.leases) lease.end();
  }

  private async keepAlive(): Promise<void> {
    this.isRenewing = true;
    const { signal } = this.closing;
    while (this.leases.size > 0 && !signal.aborted) {
      await sleep(checkIntervalMs, signal);
      // A frozen member must leave time to renew the shortest lease at another one.
      let timeoutMs = this.invoker.settings.stallTimeoutMs;
      for (const lease of this.leases) {
        if (lease.isValid) timeoutMs = Math.min(timeoutMs, lease.ttlMs / renewalsPerTtl);
        else this.leases.delete(lease);
      }
      const due = [...this.leases].filter((lease) => lease.needsRenewal).sort((a, b) => a.ttlMs - b.ttlMs);
      if (due.length > 0) await this.renew(due.slice(0, maxLeasesPerRenewal), timeoutMs, signal);
    }
    this.isRenewing = false;
  }

  private async renew(leases: Lease[], timeoutMs: number, signal: AbortSignal): Promise<void> {
    const sentAt = performance.now();
    const body = { ids: leases.map(({ id }) => id) };
    const request: Request = { method: 'POST', path: 'leases/keep-alive', body, signal };
    try {
      const response = await this.invoker.send<{ renewedIds: string[] }>(request, sentAt + timeoutMs);
      const renewedIds = new Set(response.renewedIds);
      for (const lease of leases) {
        if (renewedIds.has(lease.id)) lease.extend(sentAt);
        else lease.end();
      }
    } catch (error) {
      if (signal.aborted) return;
      warn(`Failed to renew the leases of ${leases.length} locks.`, error);
      await sleep(sentAt + timeoutMs - performance.now(), signal);
    }
  }
}
