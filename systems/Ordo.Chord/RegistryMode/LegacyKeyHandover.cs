using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;
using Ordo.CommandLine;

namespace Ordo.Chord.RegistryMode;

/// <summary>
/// Transfers keys from and to a successor that supports only the classic protocol (the gRPC API of non-Ordo Chord
/// nodes).
/// </summary>
/// <param name="peerDetector">Identifies the non-Ordo nodes.</param>
/// <param name="warn">Receives a warning if keys could not be fetched from the successor.</param>
internal sealed class LegacyKeyHandover(NodeHost host, PeerProtocolDetector peerDetector, Action<string> warn)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long other nodes need to see a table change. They poll the registry once a second.</summary>
    private static readonly TimeSpan TablePropagationDelay = TimeSpan.FromSeconds(1.5);

    /// <summary>Fetches the keys in (from, to] if the successor is a non-Ordo node.</summary>
    /// <returns>False if a call failed and should be repeated later.</returns>
    /// <exception cref="CommandException">The range is too large. No keys were fetched.</exception>
    public async Task<bool> TakeOverKeysAsync(NodeRef successor, RingId from, RingId to, CancellationToken cancellation)
    {
        if (GetLegacyAddress(successor) is not { } address)
        {
            return true;
        }

        using var peer = new LegacyProtocolClient(address, CallTimeout);
        var space = host.Options.IdSpace;
        try
        {
            foreach (var ids in LegacyRangeCodec.GetIdBatches(space, from, to))
            {
                var response = await peer.RequestKeyHandoverAsync(new deligate_input { Ids = { ids } }, cancellation);
                var entries = LegacyRangeCodec.ToStoreEntries(space, response);
                await host.InvokeOnEventLoopAsync(
                    (nodes, now) =>
                    {
                        nodes[0].ImportLegacyEntries(now, entries);
                        return true;
                    },
                    cancellation
                );
            }
        }
        catch (RpcException failure)
        {
            warn(
                $"node {space.FormatId(successor.Id)} at {successor.Address} did not hand over the keys "
                    + $"that now belong to this node: {failure.Status.Detail}"
            );
            return failure.StatusCode is not (StatusCode.Unavailable or StatusCode.DeadlineExceeded);
        }

        return true;
    }

    /// <summary>
    /// Saves this node's keys on its successor if the successor is a non-Ordo node. The method first gives the other
    /// nodes time to see that this node has deregistered. Keys that the successor does not accept are rescued.
    /// </summary>
    /// <returns>Why some keys were not handed over, or null on success.</returns>
    public async Task<string?> HandOverKeysToSuccessorAsync()
    {
        var (successor, entries) = await host.InvokeOnEventLoopAsync(
            (nodes, _) => (nodes[0].RoutingTable.Successor, GetOwnedEntries(nodes[0]))
        );
        if (entries.Count == 0 || GetLegacyAddress(successor) is not { } address)
        {
            return null;
        }

        await Task.Delay(TablePropagationDelay);
        using var peer = new LegacyProtocolClient(address, CallTimeout);
        var savedNames = new HashSet<EntryName>();
        try
        {
            foreach (var entry in entries)
            {
                var key = LegacyRangeCodec.GetLegacyKey(host.Options.IdSpace, entry);
                var saved = await peer.SaveAsync(key, entry.Text!);
                if (saved.State)
                {
                    savedNames.Add(entry.Name);
                }
            }

            return savedNames.Count == entries.Count
                ? null
                : FormatError("it already has values for the other keys, or for keys with the same IDs");
        }
        catch (RpcException failure)
        {
            return FormatError(failure.Status.Detail);
        }
        finally
        {
            host.RescueFile.Append(entries.Where(entry => !savedNames.Contains(entry.Name)), RescueReason.Unaccepted);
        }

        string FormatError(string cause) =>
            $"{successor.Address} accepted only {savedNames.Count} of {entries.Count} ({cause})";
    }

    /// <summary>
    /// Returns the entries that the node owns, without tombstones. Copies of other nodes' entries need no handover,
    /// because their owners still have them.
    /// </summary>
    private static List<StoreEntry> GetOwnedEntries(ChordNode node) =>
        [.. node.Store.GetAll().Where(entry => !entry.IsTombstone && node.OwnedRange.Owns(entry.Name.KeyId))];

    private HostAndPort? GetLegacyAddress(NodeRef successor) =>
        peerDetector.LegacyAddresses.Contains(successor.Address)
        && HostAndPort.TryParse(successor.Address, out var address)
            ? address
            : null;
}
