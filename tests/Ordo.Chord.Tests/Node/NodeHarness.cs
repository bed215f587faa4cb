using System.Collections.Concurrent;
using Ordo.Chord.Client;
using Ordo.Chord.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Tests.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Node;

/// <summary>An in-process node with connected clients and captured output.</summary>
internal sealed class NodeHarness : IAsyncDisposable
{
    private readonly TemporaryFolder _tempFolder = new();
    private readonly StringWriter _standardOutput = new();
    private readonly ConcurrentQueue<string> _errorLines = new();

    private NodeHarness(HostAndPort address)
    {
        Address = address;
        LegacyClient = new LegacyProtocolClient(address, RegistryHarness.CallTimeout);
        RingProtocolClient = new RingClient(address, RegistryHarness.CallTimeout);
    }

    public HostAndPort Address { get; }

    public string RescueFilePath => _tempFolder["rescued.jsonl"];

    public NodeServer Server { get; private set; } = null!;

    /// <summary>
    /// A client that calls this node through the classic protocol, the gRPC protocol that Ordo shares with other Chord
    /// implementations.
    /// </summary>
    public LegacyProtocolClient LegacyClient { get; }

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

    /// <summary>
    /// Returns the integer ID that the node reports to clients of other Chord implementations (the classic protocol).
    /// </summary>
    public async Task<int> GetLegacyNodeIdAsync() =>
        (await LegacyClient.GetFingerTableAsync(TestContext.Current.CancellationToken)).Id;

    /// <summary>Starts a node on a free port.</summary>
    public static Task<NodeHarness> StartAsync(Func<HostAndPort, NodeServerOptions> createOptions) =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            var node = new NodeHarness(FreeAddress.Allocate());
            try
            {
                node.Server = await NodeServer.StartAndJoinRingAsync(
                    createOptions(node.Address) with
                    {
                        RescueFilePath = node.RescueFilePath,
                    },
                    new SynchronizedWriter(node._standardOutput),
                    node._errorLines.Enqueue,
                    TestContext.Current.CancellationToken
                );
                return node;
            }
            catch (ListenException failure)
            {
                node.DisposeClients();
                node._tempFolder.Dispose();
                throw new TestSetupException(failure.Message, failure);
            }
            catch
            {
                node.DisposeClients();
                node._tempFolder.Dispose();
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
                            .Select(entry => entry.Name.Key!)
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
                        node.Store.GetAll().Where(entry => !entry.IsTombstone).Select(entry => entry.Name.Key!)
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
        if (Directory.Exists(_tempFolder.Path))
        {
            _tempFolder.Dispose();
        }
    }

    private void DisposeClients()
    {
        LegacyClient.Dispose();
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
