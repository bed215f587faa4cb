using System.Globalization;
using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.RegistryMode;

/// <summary>A node's place in a registry's table: asks for it, follows the table, and gives it back.</summary>
/// <param name="peerDetector">Finds out who in the table speaks what.</param>
/// <param name="warn">Gets a line when the registry falls silent, and when it is back.</param>
internal sealed class RegistryClient(
    HostAndPort registry,
    HostAndPort self,
    PeerProtocolDetector peerDetector,
    Action<string> warn
) : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Registration is the first call of a new process, so it includes start-up work, and the node exits if it fails.
    /// </summary>
    private static readonly TimeSpan RegistrationTimeout = TimeSpan.FromSeconds(15);

    /// <summary>How often the table is asked for.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly LegacyProtocolClient _protocolClient = new(registry, CallTimeout);
    private readonly SemaphoreSlim _refreshLock = new(1);
    private bool _isRefreshFailing;

    public int AssignedNodeId { get; private set; }

    /// <summary>Asks for a place.</summary>
    /// <returns>m: the ring has 2^m places.</returns>
    /// <exception cref="RpcException">
    /// The registry is silent or talks nonsense; FAILED_PRECONDITION: it has no place.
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
            var error = $"it gave the id {response.Id} in a ring of '{response.M}' bits, which makes no sense";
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
                $"the registry at {registry} was not told that node {AssignedNodeId} is gone: {failure.Status.Detail}"
            );
        }
    }

    /// <summary>Follows the table until it is cancelled, or the node ends.</summary>
    public async Task PollTableAsync(NodeHost host, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(PollInterval);
        try
        {
            while (!host.EventLoopExitTask.IsCompleted && await timer.WaitForNextTickAsync(stop))
            {
                await RefreshTableAsync(host, null, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The node leaves.
        }
    }

    /// <summary>Looks at the table once, and gives the node what it says.</summary>
    /// <param name="requestedId">A place whose keys its owner has asked for in the classic protocol; null for none.</param>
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
                            $"node {AssignedNodeId}, which it has just taken in, is not in its table"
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
                warn($"the registry at {registry} answers again");
            }
        }
        catch (RpcException failure)
        {
            if (!_isRefreshFailing && !host.EventLoopExitTask.IsCompleted)
            {
                _isRefreshFailing = true;
                var isFull = failure.StatusCode == StatusCode.FailedPrecondition;
                var error = isFull ? "has no place for this node any more" : "does not answer";
                warn($"the registry at {registry} {error} ({failure.Status.Detail}): the ring goes on without it");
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

    /// <summary>The table as the registry tells it; null when this node does not stand in it.</summary>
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
            // Registries of another make stumble over an id that they do not know.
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
    /// All nodes of the table; those that this node's own fingers tell where the registry tells no more.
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
    /// Whether a table has this node under its id; false when that id is another node's, null when nobody has it.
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
    }

    /// <summary>Comes again with another id, when the registry took this node for dead or lost its table.</summary>
    private async Task RegisterAgainWithNewIdAsync(NodeHost host, CancellationToken cancellation)
    {
        var previousId = AssignedNodeId;
        var space = host.Options.IdSpace;
        if (await RegisterAsync(cancellation) is var bits && bits != space.Bits)
        {
            await DeregisterAsync();
            AssignedNodeId = previousId;
            throw new RpcException(
                new Status(
                    StatusCode.FailedPrecondition,
                    $"its ring has {bits} bits now, and this node is of one with {space.Bits}"
                )
            );
        }

        warn($"the registry at {registry} knew node {previousId} no more: this is node {AssignedNodeId} from now on");
        await host.ReplaceNodeWithNewIdAsync(new NodeRef(space.NumberToId(AssignedNodeId), host.Address));
    }
}
