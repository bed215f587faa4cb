using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a cluster starts only from data directories that have all accepted it and knew of no other cluster.
/// </summary>
internal sealed class InitializationChecker
{
    private readonly Dictionary<Guid, Guid> _acceptedClusterByDirectory = [];
    private readonly HashSet<Guid> _contactedDirectories = [];
    private readonly HashSet<Guid> _startedClusters = [];

    /// <summary>Reports that a member has handled the handshake of a peer that belongs to a cluster.</summary>
    public void OnContactedByCluster(Guid directoryId) => _contactedDirectories.Add(directoryId);

    /// <summary>Reports the identity that a member considers durable.</summary>
    public void OnIdentityObserved(DirectoryIdentity identity)
    {
        if (_acceptedClusterByDirectory.TryGetValue(identity.DirectoryId, out var accepted))
        {
            if (identity.AcceptedProposal?.ClusterId != accepted)
            {
                throw Violation($"M{identity.Member} has abandoned the proposal {accepted}");
            }
        }
        else if (identity.AcceptedProposal is { } proposal)
        {
            if (_contactedDirectories.Contains(identity.DirectoryId))
            {
                throw Violation($"M{identity.Member} accepted a new cluster after an existing one had contacted it");
            }

            _acceptedClusterByDirectory[identity.DirectoryId] = proposal.ClusterId;
        }
    }

    /// <summary>Reports that a member opens the log of an initialized cluster.</summary>
    public void OnClusterStarted(ClusterProposal proposal)
    {
        _startedClusters.Add(proposal.ClusterId);
        foreach (var (member, directoryId) in proposal.DirectoryIds)
        {
            if (_acceptedClusterByDirectory.GetValueOrDefault(directoryId) != proposal.ClusterId)
            {
                throw Violation($"cluster {proposal.ClusterId} started, but M{member} has not accepted it");
            }
        }
    }

    public static void CheckFirstAdmin(DirectoryIdentity identity, string adminTokenHash)
    {
        if (identity.Configuration!.AdminTokenHash != adminTokenHash)
        {
            throw Violation($"M{identity.Member} started without the admin that its cluster was initialized with");
        }
    }

    public void OnExternalLogCreated(Guid clusterId)
    {
        if (_startedClusters.Contains(clusterId))
        {
            throw Violation($"the lost log of cluster {clusterId} was created again");
        }
    }

    private static InvariantViolationException Violation(string description) =>
        new(nameof(InitializationChecker), description);
}
