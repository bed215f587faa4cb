using System.Collections.Concurrent;
using Ordo.Chord.Classic;
using Ordo.Chord.Client;
using Ordo.Chord.Core;
using Ordo.Chord.Node;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Tests.Registry;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Node;

/// <summary>A node in this process, with clients that ask it and what it wrote.</summary>
internal sealed class RunningNode : IAsyncDisposable
{
    private readonly StringWriter _output = new();
    private readonly ConcurrentQueue<string> _told = new();

    private RunningNode(HostAndPort address)
    {
        Address = address;
        Classic = new ClassicPeer(address, RegistryUnderTest.Limit);
        Client = new RingClient(address, RegistryUnderTest.Limit);
    }

    public HostAndPort Address { get; }

    public NodeServer Server { get; private set; } = null!;

    /// <summary>Speaks the classic protocol to it.</summary>
    public ClassicPeer Classic { get; }

    /// <summary>Speaks our own protocol to it.</summary>
    public RingClient Client { get; }

    /// <summary>The lines on standard output.</summary>
    public string[] Lines
    {
        get
        {
            lock (_output)
            {
                return _output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
            }
        }
    }

    /// <summary>The lines on standard error.</summary>
    public string[] Told => [.. _told];

    /// <summary>The lines on standard error, except the warnings that a busy machine can cause.</summary>
    public string[] Complaints => DelayWarnings.RemoveFrom(Told);

    /// <summary>Its id as a classic table has it.</summary>
    public async Task<int> IdAsync() => (await Classic.GetFingerTableAsync(TestContext.Current.CancellationToken)).Id;

    /// <summary>Starts one on a free port.</summary>
    public static Task<RunningNode> StartAsync(Func<HostAndPort, NodeServerOptions> options) =>
        TestSetup.RetryAsync(async () =>
        {
            var node = new RunningNode(FreeAddress.Take());
            try
            {
                node.Server = await NodeServer.StartAsync(
                    options(node.Address),
                    new Locked(node._output),
                    node._told.Enqueue,
                    TestContext.Current.CancellationToken
                );
                return node;
            }
            catch (PortException failure)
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
    public Task<(NodeRef Self, NodeRef? Before, NodeRef Behind)[]> StandAsync() =>
        Server.Host.CallAsync(
            (nodes, _) => nodes.Select(node => (node.Self, node.Table.Predecessor, node.Table.Successor)).ToArray(),
            TestContext.Current.CancellationToken
        );

    /// <summary>The keys of its own ranges that have a text.</summary>
    public Task<string[]> OwnedAsync() =>
        Server.Host.CallAsync(
            (nodes, _) =>
                nodes
                    .SelectMany(node =>
                        node.Store.All()
                            .Where(entry => !entry.IsRemoved && node.Range.Owns(entry.Name.Place))
                            .Select(entry => entry.Name.Key!)
                    )
                    .ToArray(),
            TestContext.Current.CancellationToken
        );

    /// <summary>All keys that it has a text of.</summary>
    public Task<string[]> HeldAsync() =>
        Server.Host.CallAsync(
            (nodes, _) =>
                nodes
                    .SelectMany(node =>
                        node.Store.All().Where(entry => !entry.IsRemoved).Select(entry => entry.Name.Key!)
                    )
                    .ToArray(),
            TestContext.Current.CancellationToken
        );

    /// <summary>Leaves in order.</summary>
    public async Task LeaveAsync()
    {
        await Server.LeaveAsync();
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        DisposeClients();
        await Server.DisposeAsync();
    }

    private void DisposeClients()
    {
        Classic.Dispose();
        Client.Dispose();
    }

    /// <summary>The node writes while a test reads.</summary>
    private sealed class Locked(StringWriter output) : StringWriter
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
