using System.Globalization;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Node;

/// <summary>Registers a node, polls the registry's table, and deregisters the node when it leaves.</summary>
/// <remarks>Calls must not overlap, so the owner stops polling before it calls another method.</remarks>
/// <param name="warn">Receives warnings, such as the start and end of a registry outage.</param>
internal sealed class RegistryClient(HostAndPort registry, HostAndPort self, Action<string> warn) : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The timeout for registering this node. It is longer than the timeout of other calls, because the first call of a
    /// new process is slow and a failed registration makes the node exit.
    /// </summary>
    private static readonly TimeSpan RegistrationTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly DocumentProtocolClient _protocolClient = new(registry, CallTimeout);
    private bool _isRefreshFailing;

    public int AssignedNodeId { get; private set; }

    /// <summary>Registers this node and sets <see cref="AssignedNodeId"/>.</summary>
    /// <returns>The ring's ID length in bits.</returns>
    /// <exception cref="RpcException">
    /// The call failed. FAILED_PRECONDITION means that the ring is full or the registry is incompatible.
    /// </exception>
    public async Task<int> RegisterAsync(CancellationToken cancellation)
    {
        using var registration = new DocumentProtocolClient(registry, RegistrationTimeout);
        if (!await registration.IsOrdoServerAsync(cancellation))
        {
            var error = "it is not an Ordo registry. Start one with 'ordo systems chord registry'";
            throw new RpcException(new Status(StatusCode.FailedPrecondition, error));
        }

        var response = await registration.RegisterAsync(self, cancellation);
        if (response.Id == ProtocolStrings.NoNodeId)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, response.M));
        }

        var isNumber = int.TryParse(response.M, NumberStyles.None, CultureInfo.InvariantCulture, out var bits);
        if (!isNumber || bits is < 1 or > IdSpace.MaxRegistryBits || response.Id < 0 || response.Id >= 1L << bits)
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
                await RefreshTableAsync(host, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Polling was canceled because the node is leaving or stopping, which is not an error.
        }
    }

    /// <summary>Fetches the table and applies it. Registers this node again if it is no longer listed.</summary>
    public async Task RefreshTableAsync(NodeHost host, CancellationToken cancellation)
    {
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

            { }

            await host.ApplyRegistryTableAsync(table, cancellation);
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
    }

    public void Dispose() => _protocolClient.Dispose();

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

        // A registry that has lost its table may have assigned this node's ID to another node.
        var entries = (await _protocolClient.GetRegisteredNodesAsync(cancellation)).Info;
        if (!entries.Contains(new NodeEntry(AssignedNodeId, self.ToString()).ToString()))
        {
            return null;
        }

        var node = new NodeRef(space.NumberToId(AssignedNodeId), self.ToString());
        return RegistryView.Parse(space, node, fingerTable.Predecessor, entries.Concat(fingerTable.FingerTable));
    }

    /// <summary>Registers again after the registry has declared this node dead or lost its table.</summary>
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
