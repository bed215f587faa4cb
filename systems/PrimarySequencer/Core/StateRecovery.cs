using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>
/// Recovers the state of a server with an empty directory, which cannot know whether it is new or has lost its disk.
/// </summary>
/// <remarks>
/// Recovery needs a response from every server, not just from a quorum. Before it lost its disk, this server may
/// have sent a promise to a candidate. That candidate may be the only server that knows the new view, and may still
/// count the promise. A server stores each view and ID before announcing it, so all responses together cover
/// everything that this server has lost.
/// </remarks>
internal sealed class StateRecovery(IdServerNodeSettings settings, Replica replica, PeerTable peers)
{
    private bool _hasPrintedWaitMessage;

    private int MinSurvivorCount => IdServerNodeSettings.GetMinSizeToOverlapEveryQuorum(settings.ServerCount);

    /// <summary>
    /// Adopts the highest view and the highest ID that the other servers report, or initializes a new cluster.
    /// </summary>
    /// <param name="statuses">The latest status of each server that has responded.</param>
    /// <param name="elapsed">How long this server has been recovering.</param>
    /// <returns>Whether this server may now search for a primary.</returns>
    public bool TryRecover(IReadOnlyCollection<StatusResponse> statuses, TimeSpan elapsed, Effects<Message> effects)
    {
        var isNewCluster = statuses.All(status => status.View == 0);
        if (replica.HasStoredState && !isNewCluster)
        {
            // This server still has its data. It only missed the election of the first primary.
            return true;
        }

        var hasEnoughCopies = isNewCluster || statuses.Count(status => status.HasStoredState) >= MinSurvivorCount;
        if (statuses.Count < settings.PeerNumbers.Count || !hasEnoughCopies)
        {
            PrintWaitMessageOnce(elapsed, effects);
            return false;
        }

        if (!replica.HasStoredState)
        {
            var view = statuses.Select(status => status.View).DefaultIfEmpty().Max();
            var lastIssuedId = statuses.Select(status => status.LastStoredId).DefaultIfEmpty().Max();
            replica.Initialize(view, lastIssuedId, effects);
            peers.SendToAll(new StatusRequest(settings.Incarnation), effects);
        }

        // A new cluster chooses its first primary only after every server has stored its initial state. Otherwise a
        // slow server would find a running cluster, and wrongly conclude that it had lost its disk.
        return replica.View > 0 || statuses.All(status => status.HasStoredState);
    }

    private void PrintWaitMessageOnce(TimeSpan elapsed, Effects<Message> effects)
    {
        if (!_hasPrintedWaitMessage && !replica.HasStoredState && elapsed >= 5 * settings.FailureTimeout)
        {
            _hasPrintedWaitMessage = true;
            effects.Print(
                $"Server {settings.ServerNumber} has no saved state, so it is waiting for all other servers to "
                    + "respond. It needs to learn the last issued ID from them. It can continue only if the whole "
                    + $"cluster is new, or if at least {MinSurvivorCount} of the other servers still have their saved "
                    + "state"
            );
        }
    }
}
