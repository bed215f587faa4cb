using Ordo.Chord.Core;

namespace Ordo.Chord.RegistryMode;

/// <summary>Tracks the nodes that may still hold keys of a newly registered node.</summary>
/// <remarks>
/// A successor that has not answered its protocol probe may be slow, or it may never have started. The new node
/// therefore takes over from the closest successor that has answered, and again if a closer one answers later.
/// </remarks>
/// <param name="table">The first table after the registration.</param>
internal sealed class PendingKeyTakeover(RegistryView table, PeerProtocolDetector peerDetector)
{
    private const int MaxSkippedPolls = 60;

    private List<NodeRef> _candidates = [.. table.GetSuccessors()];
    private int _failureCount;
    private int _pollsToSkip;

    /// <summary>Takes over the keys from the closest remaining successor whose protocol is known, if any.</summary>
    public async Task ContinueAsync(LegacyKeyHandover handover, CancellationToken cancellation)
    {
        if (_pollsToSkip > 0)
        {
            _pollsToSkip--;
            return;
        }

        var index = _candidates.FindIndex(peerDetector.IsProtocolKnown);
        if (index < 0)
        {
            return;
        }

        var successor = _candidates[index];
        _candidates = _candidates[..index];
        var rangeStart = table.FilterNodes(peerDetector.IsProtocolKnown).GetRangeStart(table.Self);
        if (!await handover.TakeOverKeysAsync(successor, rangeStart, table.Self.Id, cancellation))
        {
            // A later poll tries again, unless the successor has left the registry. A call that times out delays the
            // poll, so the attempts become rarer.
            _candidates.Add(successor);
            _pollsToSkip = Math.Min(_failureCount++, MaxSkippedPolls);
        }
    }
}
