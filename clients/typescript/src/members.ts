import { OrdoRejectedError } from './errors.js';
import type { ClusterResponse } from './responses.js';
import { parseAddress, type Settings } from './settings.js';
import { SilenceDetector } from './silence.js';
import { AttemptError, type Headers, type Request, type Transport } from './transport.js';

const discoveryIntervalMs = 60_000;
const clusterIdCheckTimeoutMs = 500;
const inquiryTimeoutMs = 1000;
const getCluster: Request = { method: 'GET', path: 'cluster', hasFixedTimeout: true };

/** Discovers the members of the cluster, and chooses the one that gets the requests. */
export class Members {
  /** All calls use the first address. One that fails moves to the end. The list is never empty. */
  addresses: string[];
  private clusterId: string | undefined;
  /** All calls share one choice. A refusal is final, because a second check could miss a cluster that is slow. */
  private clusterChoice: Promise<string> | undefined;
  private readonly discoverAt = new Map<string, number>();
  private readonly memberIds = new Map<string, number | undefined>();
  private readonly silence = new SilenceDetector((endpoint, headers) => this.readStatus(endpoint, headers));

  constructor(
    private readonly settings: Settings,
    private readonly transport: Transport,
  ) {
    this.addresses = [...new Set(settings.addresses)];
    this.clusterId = settings.clusterId?.toLowerCase();
  }

  /** Makes one attempt, which a member of another cluster rejects. */
  send<T>(address: string, request: Request, headers: Headers, timeoutMs: number): Promise<T> {
    const pinned = this.clusterId === undefined ? headers : { 'Ordo-Cluster-Id': this.clusterId, ...headers };
    return this.transport.send(address, request, pinned, timeoutMs, this.createSilenceCheck(address, request, pinned));
  }

  /**
   * Reads the cluster's status, unless the member is known to work. Returns why it accepts no writes, or undefined.
   *
   * A write to a member that is frozen or has no quorum would have an unknown outcome. A read does no harm.
   */
  async probe(address: string, headers: Headers, timeoutMs: number, signal?: AbortSignal): Promise<string | undefined> {
    if (performance.now() < (this.discoverAt.get(address) ?? 0)) return undefined;
    const cluster = await this.send<ClusterResponse>(address, { ...getCluster, signal }, headers, timeoutMs);
    const problem = cluster.backend?.detail || 'It is not a working member of an Ordo cluster.';
    if (!cluster.id || !cluster.members) throw new AttemptError('unavailable', problem);

    if (this.clusterId === undefined) {
      this.clusterChoice ??= this.chooseCluster(address, cluster.id, headers);
      this.clusterId = await this.clusterChoice;
    }
    if (cluster.id !== this.clusterId) {
      const detail = `The member is in the cluster ${cluster.id}, but the client uses ${this.clusterId}.`;
      throw new AttemptError('rejected', detail, 'cluster-mismatch');
    }

    this.memberIds.set(address, cluster.responder);
    const discovered = cluster.members
      .filter((member) => !member.learner)
      .flatMap((member) => parseAddress(member.address ?? '') ?? [])
      .filter((other) => this.settings.allows(other));
    const wanted = [address, ...this.settings.addresses, ...discovered];
    this.addresses = [...new Set([...this.addresses, ...wanted])].filter((other) => wanted.includes(other));

    if (!cluster.backend?.healthy) return problem;
    this.discoverAt.set(address, performance.now() + discoveryIntervalMs);
    return undefined;
  }

  failOver(failedAddress: string): void {
    this.discoverAt.delete(failedAddress);
    this.addresses = [...this.addresses.filter((address) => address !== failedAddress), failedAddress];
  }

  /** Returns undefined if the member's ID is unknown, or if there is only one endpoint, which may be a proxy. */
  private createSilenceCheck(address: string, request: Request, headers: Headers): (() => boolean) | undefined {
    const memberId = this.memberIds.get(address);
    const endpoints = new Set(this.settings.addresses);
    if (memberId === undefined || endpoints.size === 1) return undefined;
    endpoints.delete(address);
    const dueAt = performance.now() + (request.waitMs ?? 0);
    return () => this.silence.check(address, memberId, dueAt, [...endpoints], headers);
  }

  private async readStatus(endpoint: string, headers: Headers): Promise<ClusterResponse> {
    const status = await this.transport.send<ClusterResponse>(endpoint, getCluster, headers, inquiryTimeoutMs);
    return status.id === this.clusterId ? status : {};
  }

  /**
   * Returns `id`, but fails if the endpoints belong to several clusters, because the client cannot know which is meant.
   *
   * It also asks the listed members of that cluster, because an old cluster still lists a member that was restored.
   */
  private async chooseCluster(address: string, id: string, headers: Headers): Promise<string> {
    const others = this.settings.addresses.filter((other) => other !== address);
    // With this header, another cluster reveals itself even if it does not accept the credentials.
    const pinned = { ...headers, 'Ordo-Cluster-Id': id };
    const checks = others.map(async (other) => {
      const isInOtherCluster = await this.send<ClusterResponse>(
        other,
        getCluster,
        pinned,
        clusterIdCheckTimeoutMs,
      ).then(
        (cluster) => cluster.id !== undefined && cluster.id !== id,
        (error) => error instanceof AttemptError && error.code === 'cluster-mismatch',
      );
      if (isInOtherCluster) {
        throw new OrdoRejectedError(
          `The endpoints belong to different clusters: ${address} is in ${id}, but ${other} is not. ` +
            'List the members of only one cluster, or set clusterId. Then create a new client.',
          'cluster-mismatch',
        );
      }
    });
    await Promise.all(checks);
    return id;
  }
}
