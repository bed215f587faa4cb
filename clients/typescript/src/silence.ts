// Decides when the client leaves a member that owes it a response and has been silent for a short time.
//
// A machine that loses power closes no connections, so its clients only notice silence. A slow link, a long upload and
// a pause of the client look the same. The client therefore asks the other endpoints, and moves only if the cluster has
// gone on without that member. Every request of this client is safe to send again.
import type { ClusterResponse } from './responses.js';
import type { Headers } from './transport.js';

/** The silence after which the client asks. It is just below the shortest default election timeout. */
export const minSilenceMs = 250;
export const silenceCheckIntervalMs = 20;
const minInquiryIntervalMs = 40;

/** Every working member soon reports a new term, so a member with an older term has missed an election. */
function hasClusterLeft(memberId: number, status: ClusterResponse): boolean {
  const silent = status.members?.find((member) => member.id === memberId);
  if (!silent || !status.backend?.healthy) return false;
  const hasOtherLeader = typeof status.leader === 'number' && status.leader !== memberId;
  const hasOlderTerm = typeof silent.term === 'string' && Number(silent.term) < Number(status.term);
  return (hasOtherLeader && hasOlderTerm) || silent.role === 'unreachable';
}

/** Shares the inquiries among all waiting attempts, so that each endpoint has at most one in progress. */
export class SilenceDetector {
  private readonly askAt = new Map<string, number>();
  private readonly latest = new Map<string, { askedAt: number; status: ClusterResponse }>();

  constructor(private readonly readStatus: (endpoint: string, headers: Headers) => Promise<ClusterResponse>) {}

  /** Returns whether to end an attempt whose response was due at `dueAt`. Otherwise, it asks the others again. */
  check(memberId: number, dueAt: number, others: string[], headers: Headers): boolean {
    const now = performance.now();
    for (const other of others) {
      // An older status may describe an outage from which the member has recovered.
      const latest = this.latest.get(other);
      if (latest && latest.askedAt > dueAt && hasClusterLeft(memberId, latest.status)) return true;
      if (now >= (this.askAt.get(other) ?? 0)) void this.ask(other, headers, now - dueAt);
    }
    return false;
  }

  private async ask(endpoint: string, headers: Headers, silenceMs: number): Promise<void> {
    const askedAt = performance.now();
    this.askAt.set(endpoint, Infinity);
    try {
      this.latest.set(endpoint, { askedAt, status: await this.readStatus(endpoint, headers) });
    } catch {
      // The attempt still ends at its stall timeout.
    }
    // The interval grows, so that the clients of an overloaded cluster add little to its load.
    this.askAt.set(endpoint, askedAt + Math.max(minInquiryIntervalMs, silenceMs / 8));
  }
}
