namespace Ordo.Server.FlowControl;

/// <summary>The flows of one user, or of all anonymous callers together. Each flow gets a share of its own.</summary>
internal sealed class UserFlows(FairScheduler scheduler, FairPool memory)
{
    /// <summary>Runs most requests.</summary>
    public Flow Ordinary { get; } = new(scheduler, memory);

    /// <summary>
    /// Runs lease renewals, handshakes, health checks and cluster administration, so that they do not wait behind
    /// ordinary requests.
    /// </summary>
    public Flow Priority { get; } = new(scheduler, memory);

    /// <summary>Paces the input of the connections, before it is known which kind of request it contains.</summary>
    public Flow Input { get; } = new(scheduler, memory);
}
