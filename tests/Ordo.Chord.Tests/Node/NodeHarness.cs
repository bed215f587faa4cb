using System.Collections.Concurrent;
using Ordo.Chord.Client;
using Ordo.Chord.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Tests.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Node;

/// <summary>A node in this process, with clients that ask it and what it wrote.</summary>
internal sealed class NodeHarness : IAsyncDisposable
{
    private readonly StringWriter _standardOutput = new();
    private readonly ConcurrentQueue<string> _errorLines = new();

    private NodeHarness(HostAndPort address)
    {
        Address = address;
        LegacyClient = new LegacyProtocolClient(address, RegistryHarness.CallTimeout);
        RingProtocolClient = new RingClient(address, RegistryHarness.CallTimeout);
    }

    public HostAndPort Address { get; }

    public NodeServer Server { get; private set; } = null!;

    /// <summary>Speaks the classic protocol to it.</summary>
    public LegacyProtocolClient LegacyClient { get; }

    /// <summary>Speaks our own protocol to it.</summary>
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

    /// <summary>Its id as a classic table has it.</summary>
    public async Task<int> GetLegacyNodeIdAsync() =>
        (await LegacyClient.GetFingerTableAsync(TestContext.Current.CancellationToken)).Id;

    /// <summary>Starts one on a free port.</summary>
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

    /// <summary>All its places with those before and behind them, as it sees them.</summary>
    public Task<(NodeRef Self, NodeRef? Predecessor, NodeRef Successor)[]> GetVirtualNodeNeighborsAsync() =>
        Server.NodeHost.InvokeOnEventLoopAsync(
            (nodes, _) =>
                nodes.Select(node => (node.Self, node.RoutingTable.Predecessor, node.RoutingTable.Successor)).ToArray(),
            TestContext.Current.CancellationToken
        );

    /// <summary>The keys of its own ranges that have a text.</summary>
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

    /// <summary>All keys that it has a text of.</summary>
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

    /// <summary>Leaves in order.</summary>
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
        LegacyClient.Dispose();
        RingProtocolClient.Dispose();
    }

    /// <summary>The node writes while a test reads.</summary>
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
