// Decides when the client leaves a member that owes it a response and has been silent for a short time.
//
// A machine that loses power closes no connections, so its clients only notice silence. A slow link, a long upload and
// a pause of the client look the same. The client therefore asks the other endpoints, and moves only if the cluster has
// gone on without that member. A silent follower causes no election, so the client also asks the member itself, and
// moves if only the others answer. Every request of this client is safe to send again.
import type { ClusterResponse } from './responses.js';
import type { Headers } from './transport.js';

/** The silence after which the client asks. It is just below the shortest default election timeout. */
export const minSilenceMs = 250;
export const silenceCheckIntervalMs = 20;
const minInquiryIntervalMs = 40;
/** How much earlier a silent member must have been asked than another member that has answered. */
const headStartMs = 100;

/** Every working member soon reports a new term, so a member with an older term has missed an election. */
function hasClusterLeft(memberId: number, status: ClusterResponse): boolean {
  const silent = status.members?.find((member) => member.id === memberId);
  if (!silent || !status.backend?.healthy) return false;
  const hasOtherLeader = typeof status.leader === 'number' && status.leader !== memberId;
  const hasOlderTerm = typeof silent.term === 'string' && Number(silent.term) < Number(status.term);
  return (hasOtherLeader && hasOlderTerm) || silent.role === 'unreachable';
}

/** Leaving the leader is useless, because the other members would forward the request to it. */
function worksWithout(memberId: number, status: ClusterResponse): boolean {
  return status.backend?.healthy === true && status.leader !== memberId;
}

/** Shares the inquiries among all waiting attempts, so that each endpoint has at most one in progress. */
export class SilenceDetector {
  private readonly askAt = new Map<string, number>();
  private readonly latest = new Map<string, { askedAt: number; status: ClusterResponse }>();
  private readonly unansweredSince = new Map<string, number>();

  constructor(private readonly readStatus: (endpoint: string, headers: Headers) => Promise<ClusterResponse>) {}

  /** Returns whether to end an attempt whose response was due at `dueAt`. Otherwise, it asks again. */
  check(address: string, memberId: number, dueAt: number, others: string[], headers: Headers): boolean {
    const now = performance.now();
    const ignoredSince = Math.max(this.unansweredSince.get(address) ?? Infinity, dueAt + minSilenceMs);
    for (const other of others) {
      // An older status may describe an outage from which the member has recovered.
      const latest = this.latest.get(other);
      if (!latest || latest.askedAt <= dueAt) continue;
      if (hasClusterLeft(memberId, latest.status)) return true;
      if (latest.askedAt >= ignoredSince + headStartMs && worksWithout(memberId, latest.status)) return true;
    }
    for (const endpoint of [address, ...others]) {
      if (now >= (this.askAt.get(endpoint) ?? 0)) void this.ask(endpoint, headers, now - dueAt);
    }
    return false;
  }

  private async ask(endpoint: string, headers: Headers, silenceMs: number): Promise<void> {
    const askedAt = performance.now();
    this.askAt.set(endpoint, Infinity);
    if (!this.unansweredSince.has(endpoint)) this.unansweredSince.set(endpoint, askedAt);
    try {
      this.latest.set(endpoint, { askedAt, status: await this.readStatus(endpoint, headers) });
      this.unansweredSince.delete(endpoint);
    } catch {
      // The attempt still ends at its stall timeout.
    }
    // The interval grows, so that the clients of an overloaded cluster add little to its load.
    this.askAt.set(endpoint, askedAt + Math.max(minInquiryIntervalMs, silenceMs / 8));
  }
}
