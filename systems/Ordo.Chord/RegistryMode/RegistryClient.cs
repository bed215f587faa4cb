using System.Globalization;
using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.RegistryMode;

/// <summary>Registers a node, polls the registry's table, and deregisters the node when it leaves.</summary>
/// <param name="peerDetector">Detects the protocol of each registered node.</param>
/// <param name="warn">Receives warnings, such as the start and end of a registry outage.</param>
internal sealed class RegistryClient(
    HostAndPort registry,
    HostAndPort self,
    PeerProtocolDetector peerDetector,
    Action<string> warn
) : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The timeout for registering this node. It is longer than the timeout of other calls, because the first call of a
    /// new process is slow and a failed registration makes the node exit.
    /// </summary>
    private static readonly TimeSpan RegistrationTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly LegacyProtocolClient _protocolClient = new(registry, CallTimeout);
    private readonly SemaphoreSlim _refreshLock = new(1);
    private bool _isRefreshFailing;
    private PendingKeyTakeover? _keyTakeover;

    public int AssignedNodeId { get; private set; }

    /// <summary>Registers this node and sets <see cref="AssignedNodeId"/>.</summary>
    /// <returns>The ring's ID length in bits.</returns>
    /// <exception cref="RpcException">
    /// The call failed. FAILED_PRECONDITION means that the ring is full or the response was invalid.
    /// </exception>
    public async Task<int> RegisterAsync(CancellationToken cancellation)
    {
        using var registration = new LegacyProtocolClient(registry, RegistrationTimeout);
        var response = await registration.RegisterAsync(self, cancellation);
        if (response.Id == LegacyProtocolStrings.NoNodeId)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, response.M));
        }

        var isNumber = int.TryParse(response.M, NumberStyles.None, CultureInfo.InvariantCulture, out var bits);
        if (!isNumber || bits is < 1 or > IdSpace.MaxLegacyBits || response.Id < 0 || response.Id >= 1L << bits)
        {
            var error =
                $"the registry's response has an invalid node ID or ID length (node ID {response.Id}, "
                + $"length in bits '{response.M}')";
            throw new RpcException(new Status(StatusCode.FailedPrecondition, error));
        }

        AssignedNodeId = response.Id;
        return bits;
    }

    public async Task DeregisterAsync()
    {
        try
        {
            await _protocolClient.DeregisterAsync(AssignedNodeId);
        }
        catch (RpcException failure)
        {
            warn(
                $"could not deregister node {AssignedNodeId} from the registry at {registry}: "
                    + $"{failure.Status.Detail}"
            );
        }
    }

    /// <summary>Refreshes the table periodically until cancellation or until the node stops.</summary>
    public async Task PollTableAsync(NodeHost host, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(PollInterval);
        try
        {
            while (!host.EventLoopExitTask.IsCompleted && await timer.WaitForNextTickAsync(stop))
            {
                await RefreshTableAsync(host, null, stop);
                await TakeOverKeysOrWarnAsync(host);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Polling was canceled because the node is leaving or stopping, which is not an error.
        }
    }

    /// <summary>Fetches the table and applies it. Registers this node again if it is no longer listed.</summary>
    /// <param name="requestedId">
    /// A key ID that another node has requested with <c>deligate_ids</c>, or null. The owner of that ID is marked as a
    /// non-Ordo node, unless its protocol is already known.
    /// </param>
    public async Task RefreshTableAsync(NodeHost host, int? requestedId, CancellationToken cancellation)
    {
        await _refreshLock.WaitAsync(cancellation);
        try
        {
            var table = await FetchTableAsync(host.Options.IdSpace, cancellation);
            if (table is null)
            {
                await RegisterAgainWithNewIdAsync(host, cancellation);
                table = await FetchTableAsync(host.Options.IdSpace, cancellation)
                    ?? throw new RpcException(
                        new Status(
                            StatusCode.FailedPrecondition,
                            $"node {AssignedNodeId} is missing from the registry's list, although the node has "
                                + "just registered"
                        )
                    );
            }

            if (requestedId is { } id)
            {
                peerDetector.MarkAsLegacy(table.FindOwner(host.Options.IdSpace.NumberToId(id)));
            }

            await ApplyTableAsync(host, table, cancellation);
            if (_isRefreshFailing)
            {
                _isRefreshFailing = false;
                warn($"the registry at {registry} is available again");
            }
        }
        catch (RpcException failure)
        {
            if (!_isRefreshFailing && !host.EventLoopExitTask.IsCompleted)
            {
                _isRefreshFailing = true;
                var isFull = failure.StatusCode == StatusCode.FailedPrecondition;
                var error = isFull ? "could not register this node again" : "is unavailable";
                warn(
                    $"the registry at {registry} {error} ({failure.Status.Detail}). This node keeps using "
                        + "the routing information that it last received from the registry."
                );
            }
        }
        finally
        {
            _refreshLock.Release();
        }
    }

    /// <summary>Fetches the keys that a non-Ordo successor has held since before this node registered.</summary>
    /// <exception cref="CommandException">The range is too large. No keys were fetched.</exception>
    public async Task TakeOverKeysAsync(NodeHost host, CancellationToken cancellation)
    {
        await _refreshLock.WaitAsync(cancellation);
        try
        {
            if (_keyTakeover is not null)
            {
                await _keyTakeover.ContinueAsync(new LegacyKeyHandover(host, peerDetector, warn), cancellation);
            }
        }
        finally
        {
            _refreshLock.Release();
        }
    }

    public void Dispose()
    {
        _protocolClient.Dispose();
        _refreshLock.Dispose();
    }

    private async Task TakeOverKeysOrWarnAsync(NodeHost host)
    {
        try
        {
            // The successor deletes the keys that it hands over, so canceling the call could lose them.
            await TakeOverKeysAsync(host, CancellationToken.None);
        }
        catch (CommandException failure)
        {
            warn(failure.Message);
        }
    }

    /// <summary>Fetches the table, or returns null if this node is not listed in it.</summary>
    private async Task<RegistryView?> FetchTableAsync(IdSpace space, CancellationToken cancellation)
    {
        pft_output fingerTable;
        try
        {
            fingerTable = await _protocolClient.GetFingerTableFromRegistryAsync(AssignedNodeId, cancellation);
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
        catch (RpcException failure) when (failure.StatusCode is StatusCode.Unknown or StatusCode.Internal)
        {
            // Other registry implementations return a generic error for an unknown node ID. Check the node list to find
            // out whether this node was removed or the call really failed.
            var chordInfo = await _protocolClient.GetRegisteredNodesAsync(cancellation);
            if (IsRegisteredAsSelf(chordInfo.Info) == true)
            {
                throw;
            }

            return null;
        }

        var (entries, isComplete) = await GetAllNodeEntriesAsync(fingerTable, cancellation);
        return IsRegisteredAsSelf(entries) ?? !isComplete
            ? RegistryView.Parse(
                space,
                new NodeRef(space.NumberToId(AssignedNodeId), self.ToString()),
                fingerTable.Predecessor,
                entries.Concat(fingerTable.FingerTable)
            )
            : null;
    }

    /// <summary>
    /// Returns all registered nodes, or only this node's fingers if the registry cannot list its nodes.
    /// </summary>
    private async Task<(IReadOnlyList<string> Entries, bool IsComplete)> GetAllNodeEntriesAsync(
        pft_output fingerTable,
        CancellationToken cancellation
    )
    {
        try
        {
            return ((await _protocolClient.GetRegisteredNodesAsync(cancellation)).Info, true);
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unimplemented)
        {
            return (fingerTable.FingerTable, false);
        }
    }

    /// <summary>
    /// Looks up this node's ID in the registry's table. Returns true if the ID is listed with this node's address,
    /// false if the ID is listed only with another address, and null if the ID is not listed.
    /// </summary>
    private bool? IsRegisteredAsSelf(IEnumerable<string> entries)
    {
        bool? isSelf = null;
        foreach (var text in entries)
        {
            if (LegacyNodeEntry.TryParse(text, out var entry) && entry.Id == AssignedNodeId)
            {
                isSelf = isSelf == true || entry.Address == self.ToString();
            }
        }

        return isSelf;
    }

    private async Task ApplyTableAsync(NodeHost host, RegistryView table, CancellationToken cancellation)
    {
        await peerDetector.DetectAsync(table.OtherNodes, cancellation);
        await host.ApplyRegistryTableAsync(
            table.FilterNodes(peerDetector.IsProtocolKnown),
            peerDetector.LegacyAddresses,
            peerDetector.UnresponsiveNodes,
            cancellation
        );
        _keyTakeover ??= new PendingKeyTakeover(table, peerDetector);
    }

    /// <summary>Registers again after the registry has declared this node dead or lost its table.</summary>
    private async Task RegisterAgainWithNewIdAsync(NodeHost host, CancellationToken cancellation)
    {
        _keyTakeover = null;
        var previousId = AssignedNodeId;
        var space = host.Options.IdSpace;
        if (await RegisterAsync(cancellation) is var bits && bits != space.Bits)
        {
            await DeregisterAsync();
            AssignedNodeId = previousId;
            throw new RpcException(
                new Status(
                    StatusCode.FailedPrecondition,
                    $"the registry now uses {bits}-bit IDs, but this node uses {space.Bits}-bit IDs"
                )
            );
        }

        warn(
            $"registered again as node {AssignedNodeId}, because the registry at {registry} no longer listed "
                + $"this node under its previous ID {previousId}"
        );
        await host.ReplaceNodeWithNewIdAsync(new NodeRef(space.NumberToId(AssignedNodeId), host.Address));
    }
}
