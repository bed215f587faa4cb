using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Legacy;
using Ordo.Chord.Transport;
using Ordo.CommandLine;

namespace Ordo.Chord.RegistryMode;

/// <summary>
/// A local proxy for nodes that support only the classic protocol (the gRPC API of non-Ordo Chord nodes).
/// </summary>
/// <remarks>
/// The proxy translates each operation to classic protocol calls, and translates the responses to an outcome. Non-Ordo
/// nodes support neither pings nor lookup steps, so the proxy answers those requests itself. It uses the registry's
/// table for lookups. Without these answers, the non-Ordo nodes would be considered dead.
/// </remarks>
/// <param name="post">Delivers a response to the requesting node.</param>
internal sealed class LegacyProtocolForwarder(ChordOptions options, RescueFile rescueFile, Action<Envelope> post)
    : IDisposable
{
    /// <summary>
    /// The maximum number of concurrent calls to non-Ordo nodes. Such a node handles ten calls at a time and queues the
    /// rest.
    /// </summary>
    private const int MaxInFlightCalls = 1024;

    /// <summary>
    /// The maximum number of attempts to save the new value after a put has removed the key's old value.
    /// </summary>
    private const int MaxSaveAttempts = 4;

    private static readonly TimeSpan SaveRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(4);

    private readonly Dictionary<string, LegacyProtocolClient> _clientsByAddress = [];
    private readonly Dictionary<ulong, long> _forwardedWriteTimestamps = [];
    private int _inFlightCallCount;

    /// <summary>This node's copy of the registry's table, or null until the first table has been fetched.</summary>
    public RegistryView? RegistryView { get; private set; }

    /// <summary>The addresses that speak only the classic protocol (the gRPC API of non-Ordo Chord nodes).</summary>
    public IReadOnlySet<string> LegacyAddresses { get; private set; } = new HashSet<string>();

    /// <summary>Updates the table and the set of non-Ordo nodes. Must be called on the event loop.</summary>
    public void UpdateRegistryView(RegistryView table, IReadOnlySet<string> legacyAddresses)
    {
        RegistryView = table;
        LegacyAddresses = legacyAddresses;
        foreach (var (operationId, startedAt) in _forwardedWriteTimestamps)
        {
            if (Stopwatch.GetElapsedTime(startedAt) > CallTimeout * 2)
            {
                _forwardedWriteTimestamps.Remove(operationId);
            }
        }

        foreach (var (address, peer) in _clientsByAddress)
        {
            if (!legacyAddresses.Contains(address) && _clientsByAddress.Remove(address))
            {
                peer.Dispose();
            }
        }
    }

    /// <summary>Handles a message addressed to a non-Ordo node. Must be called on the event loop.</summary>
    public void ForwardOrRespond(Envelope envelope)
    {
        var (from, to, message) = envelope;
        switch (message)
        {
            case Operation operation when HostAndPort.TryParse(to.Address, out var address):
                BeginForwardOperation(operation, to, address);
                break;
            case StoreEntriesRequest request when HostAndPort.TryParse(to.Address, out var address):
                _ = SaveEntriesOnPeerAsync(GetOrCreateClient(address), from, to, request);
                break;
            case Ping ping:
                post(new Envelope(to, from, new Pong(ping.RequestId)));
                break;
            case LookupStepRequest lookup when RegistryView is not null:
                var owner = RegistryView.FindOwner(lookup.TargetId);
                post(
                    new Envelope(
                        to,
                        from,
                        new LookupStepResponse(lookup.RequestId, owner == to, null, owner == to ? [] : [owner], [])
                    )
                );
                break;
        }
    }

    public void Dispose()
    {
        foreach (var peer in _clientsByAddress.Values)
        {
            peer.Dispose();
        }
    }

    private void BeginForwardOperation(Operation operation, NodeRef to, HostAndPort address)
    {
        if (
            operation.Kind.IsWrite()
            && !_forwardedWriteTimestamps.TryAdd(operation.OperationId, Stopwatch.GetTimestamp())
        )
        {
            // This write has already been forwarded, and a non-Ordo node would apply it again. Drop the retry. The
            // client gets the outcome of the first call.
            return;
        }

        if (Interlocked.Increment(ref _inFlightCallCount) > MaxInFlightCalls)
        {
            Interlocked.Decrement(ref _inFlightCallCount);
            post(
                new Envelope(
                    to,
                    operation.OriginNode,
                    CreateOutcome(
                        operation,
                        to,
                        GetOutcomeOfUnsentOperation(operation),
                        $"{FormatNode(to)} is overloaded. Try again"
                    )
                )
            );
            return;
        }

        _ = ForwardOperationAsync(GetOrCreateClient(address), to, operation, RegistryView);
    }

    private LegacyProtocolClient GetOrCreateClient(HostAndPort address)
    {
        if (!_clientsByAddress.TryGetValue(address.ToString(), out var peer))
        {
            _clientsByAddress.Add(address.ToString(), peer = new LegacyProtocolClient(address, CallTimeout));
        }

        return peer;
    }

    /// <summary>
    /// Saves entries on the non-Ordo node that now owns them, for example after an Ordo node has failed. The non-Ordo
    /// node keeps any value that it already has. The sender then deletes its copies, so refused entries are rescued.
    /// </summary>
    private async Task SaveEntriesOnPeerAsync(
        LegacyProtocolClient peer,
        NodeRef from,
        NodeRef to,
        StoreEntriesRequest request
    )
    {
        var isFull = false;
        try
        {
            var entries = request.Entries.Where(entry => !entry.IsTombstone).ToList();
            var responses = await Task.WhenAll(
                entries.Select(entry =>
                    peer.SaveAsync(LegacyRangeCodec.GetLegacyKey(options.IdSpace, entry), entry.Text!)
                )
            );
            rescueFile.Append(entries.Where((_, index) => !responses[index].State), RescueReason.Unaccepted);
        }
        catch (Exception failure) when (failure is RpcException or ObjectDisposedException)
        {
            // A save failed. Report the store as full, so that the sender keeps the entries and tries again later.
            isFull = true;
        }

        post(new Envelope(to, from, new StoreEntriesResponse(request.RequestId, [], to.Id, isFull)));
    }

    private async Task ForwardOperationAsync(
        LegacyProtocolClient peer,
        NodeRef node,
        Operation operation,
        RegistryView? table
    )
    {
        OperationOutcome outcome;
        try
        {
            outcome = await ExecuteOperationOnLegacyPeerAsync(peer, node, operation, table);
        }
        catch (RpcException failure)
        {
            var kind = PeerChannel.IsConnectFailure(failure)
                ? GetOutcomeOfUnsentOperation(operation)
                : OutcomeKind.Unknown;
            outcome = CreateOutcome(operation, node, kind, $"{FormatNode(node)}: {failure.Status.Detail}");
        }
        catch (ObjectDisposedException)
        {
            outcome = CreateOutcome(
                operation,
                node,
                OutcomeKind.Unknown,
                $"{FormatNode(node)} left the ring during the operation"
            );
        }
        finally
        {
            Interlocked.Decrement(ref _inFlightCallCount);
        }

        post(new Envelope(node, operation.OriginNode, outcome));
    }

    private async Task<OperationOutcome> ExecuteOperationOnLegacyPeerAsync(
        LegacyProtocolClient peer,
        NodeRef node,
        Operation operation,
        RegistryView? table
    )
    {
        switch (operation.Kind)
        {
            case OperationKind.Find:
                var found = await peer.FindAsync(operation.Key);
                return CreateOutcome(
                    operation,
                    ResolveOwner(found, node, table),
                    found.State ? OutcomeKind.Success : OutcomeKind.NotFound
                );
            case OperationKind.PutIfAbsent:
                var saved = await peer.SaveAsync(operation.Key, operation.Text ?? "");
                return CreateOutcome(
                    operation,
                    ResolveOwner(saved.Message, node, table),
                    saved.State ? OutcomeKind.Success : OutcomeKind.AlreadyExists
                );
            case OperationKind.Put:
                return await PutAsync(peer, node, operation, table);
            case OperationKind.Remove:
                var removed = await peer.RemoveAsync(operation.Key);
                return CreateOutcome(
                    operation,
                    ResolveOwner(removed.Message, node, table),
                    removed.State ? OutcomeKind.Success : OutcomeKind.NotFound
                );
            case OperationKind.Locate:
                return CreateOutcome(operation, node, OutcomeKind.Success);
            default:
                return CreateOutcome(
                    operation,
                    node,
                    OutcomeKind.Rejected,
                    $"{FormatNode(node)} cannot return values. It supports only the classic protocol of the original "
                        + "course project"
                );
        }
    }

    /// <summary>Stores a value whether or not the key exists.</summary>
    /// <remarks>
    /// The protocol of non-Ordo nodes can neither overwrite nor read a value. An existing key must therefore be removed
    /// and saved again, and the old value cannot be restored if the save fails. This method removes a key only after
    /// the node has reported that the key exists. Once the key may have been removed, the method retries a failed save
    /// and never reports that the put had no effect.
    /// </remarks>
    /// <exception cref="RpcException">A call failed before any remove request reached the node.</exception>
    private async Task<OperationOutcome> PutAsync(
        LegacyProtocolClient peer,
        NodeRef node,
        Operation operation,
        RegistryView? table
    )
    {
        var text = operation.Text ?? "";
        var saved = await peer.SaveAsync(operation.Key, text);
        if (saved.State)
        {
            return CreateOutcome(operation, ResolveOwner(saved.Message, node, table), OutcomeKind.Success);
        }

        var cause = "another write stored a value under this key at the same time";
        try
        {
            await peer.RemoveAsync(operation.Key);
        }
        catch (RpcException failure) when (!PeerChannel.IsConnectFailure(failure))
        {
            // The node may have removed the key although the call failed. Go on to save the new value.
            cause = failure.Status.Detail;
        }

        for (var attempt = 1; attempt <= MaxSaveAttempts; attempt++)
        {
            try
            {
                saved = await peer.SaveAsync(operation.Key, text);
                break;
            }
            catch (RpcException failure)
            {
                cause = failure.Status.Detail;
                await Task.Delay(SaveRetryDelay);
            }
        }

        // If the save did not succeed, the outcome is unknown even when the node reported that the key exists. The key
        // may hold the old text, the new text from a save whose response was lost, or another client's text.
        var error =
            $"replacing a value on {FormatNode(node)} takes two steps: removing the old value and saving the new "
            + "one. The old value may have been removed, but the node did not confirm that it saved the new value: "
            + $"{cause}";
        return saved.State
            ? CreateOutcome(operation, ResolveOwner(saved.Message, node, table), OutcomeKind.Success)
            : CreateOutcome(operation, node, OutcomeKind.Unknown, error);
    }

    /// <summary>
    /// Returns the outcome of an operation that never reached the peer. The outcome is normally a rejection. For a
    /// retried write it is unknown, because another node may have applied an earlier attempt.
    /// </summary>
    private static OutcomeKind GetOutcomeOfUnsentOperation(Operation operation) =>
        operation.Kind.IsWrite() && operation.IsRetry ? OutcomeKind.Unknown : OutcomeKind.Rejected;

    private string FormatNode(NodeRef node) => $"node {options.IdSpace.FormatId(node.Id)} at {node.Address}";

    private static OperationOutcome CreateOutcome(
        Operation operation,
        NodeRef owner,
        OutcomeKind kind,
        string? error = null
    ) => new(operation.RequestId, kind, owner, null, [.. operation.VisitedNodes, owner], error);

    /// <summary>Reads the key's owner from a response. Returns the called node if the response is invalid.</summary>
    private NodeRef ResolveOwner(find_output found, NodeRef calledNode, RegistryView? table)
    {
        if (found.Id < 0 || found.Id >= 1L << options.IdSpace.Bits)
        {
            return calledNode;
        }

        return HostAndPort.TryParse(found.Addr, out var address)
            ? new NodeRef(options.IdSpace.NumberToId(found.Id), $"{address}")
            : table?.FindNodeById(found.Id) ?? calledNode;
    }

    /// <summary>
    /// Returns the key's owner, given a response message that holds the owner's ID. Returns the called node if the
    /// message is not a valid ID.
    /// </summary>
    /// <remarks>
    /// The owner may have joined after this node last read the registry's table, so its address may be unknown. In that
    /// case, the result combines the owner's ID with the address of the called node.
    /// </remarks>
    private NodeRef ResolveOwner(string message, NodeRef calledNode, RegistryView? table)
    {
        var isNumber = int.TryParse(message, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        if (!isNumber || number >= 1L << options.IdSpace.Bits)
        {
            return calledNode;
        }

        return table?.FindNodeById(number) ?? new NodeRef(options.IdSpace.NumberToId(number), calledNode.Address);
    }
}
