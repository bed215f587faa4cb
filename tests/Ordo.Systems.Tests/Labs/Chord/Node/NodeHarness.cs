using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Node;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>An in-process node with connected clients and captured output.</summary>
internal sealed class NodeHarness : IAsyncDisposable
{
    private readonly StringWriter _standardOutput = new();
    private readonly ConcurrentQueue<string> _errorLines = new();

    private NodeHarness(HostAndPort address)
    {
        Address = address;
        DocumentClient = new DocumentProtocolClient(address, RegistryHarness.CallTimeout);
        RingProtocolClient = new RingClient(address, RegistryHarness.CallTimeout);
    }

    public HostAndPort Address { get; }

    public NodeServer Server { get; private set; } = null!;

    /// <summary>A client for the document's protocol.</summary>
    public DocumentProtocolClient DocumentClient { get; }

    /// <summary>A client for Ordo's protocol.</summary>
    public RingClient RingProtocolClient { get; }

    /// <summary>The lines on standard output.</summary>
    public string[] OutputLines
    {
        get
        {
            lock (_standardOutput)
            {
                return _standardOutput.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
            }
        }
    }

    /// <summary>The lines on standard error.</summary>
    public string[] ErrorLines => [.. _errorLines];

    /// <summary>The lines on standard error, except the warnings that a busy machine can cause.</summary>
    public string[] UnexpectedErrorLines => DelayWarningFilter.RemoveDelayWarnings(ErrorLines);

    /// <summary>Returns the ID that the node reports through the document's protocol.</summary>
    public async Task<int> GetNodeIdAsync() =>
        (await DocumentClient.GetFingerTableAsync(TestContext.Current.CancellationToken)).Id;

    /// <summary>Starts a node on a free port.</summary>
    public static Task<NodeHarness> StartAsync(Func<HostAndPort, NodeServerOptions> createOptions) =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            var node = new NodeHarness(FreeAddress.Allocate());
            try
            {
                node.Server = await NodeServer.StartAndJoinRingAsync(
                    createOptions(node.Address),
                    new SynchronizedWriter(node._standardOutput),
                    node._errorLines.Enqueue,
                    TestContext.Current.CancellationToken
                );
                return node;
            }
            catch (ListenException failure)
            {
                node.DisposeClients();
                throw new TestSetupException(failure.Message, failure);
            }
            catch
            {
                node.DisposeClients();
                throw;
            }
        });

    /// <summary>Returns each virtual node with its predecessor and successor.</summary>
    public Task<(NodeRef Self, NodeRef? Predecessor, NodeRef Successor)[]> GetVirtualNodeNeighborsAsync() =>
        Server.NodeHost.InvokeOnEventLoopAsync(
            (nodes, _) =>
                nodes.Select(node => (node.Self, node.RoutingTable.Predecessor, node.RoutingTable.Successor)).ToArray(),
            TestContext.Current.CancellationToken
        );

    /// <summary>Returns the keys that the node owns. Deleted keys are omitted.</summary>
    public Task<string[]> GetOwnedKeysAsync() =>
        Server.NodeHost.InvokeOnEventLoopAsync(
            (nodes, _) =>
                nodes
                    .SelectMany(node =>
                        node.Store.GetAll()
                            .Where(entry => !entry.IsTombstone && node.OwnedRange.Owns(entry.Name.KeyId))
                            .Select(entry => entry.Name.Key)
                    )
                    .ToArray(),
            TestContext.Current.CancellationToken
        );

    /// <summary>
    /// Returns all keys on the node, including its copies of other nodes' keys. Deleted keys are omitted.
    /// </summary>
    public Task<string[]> GetStoredKeysAsync() =>
        Server.NodeHost.InvokeOnEventLoopAsync(
            (nodes, _) =>
                nodes
                    .SelectMany(node =>
                        node.Store.GetAll().Where(entry => !entry.IsTombstone).Select(entry => entry.Name.Key)
                    )
                    .ToArray(),
            TestContext.Current.CancellationToken
        );

    /// <summary>Leaves the ring gracefully.</summary>
    public async Task LeaveRingAndDisposeAsync()
    {
        await Server.LeaveRingAndStopListeningAsync();
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        DisposeClients();
        await Server.DisposeAsync();
    }

    private void DisposeClients()
    {
        DocumentClient.Dispose();
        RingProtocolClient.Dispose();
    }

    /// <summary>Lets a test read the output while the node is writing it.</summary>
    private sealed class SynchronizedWriter(StringWriter output) : StringWriter
    {
        public override void WriteLine(string? value)
        {
            lock (output)
            {
                output.WriteLine(value);
            }
        }
    }
}
