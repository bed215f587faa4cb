using System.Security.Cryptography;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Services;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Labs.Chord.Web;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Node;

/// <summary>
/// Runs a <see cref="NodeHost"/> with its gRPC services, optional web page and optional registry client.
/// </summary>
internal sealed class NodeServer : IAsyncDisposable
{
    /// <summary>
    /// How long the port stays open after the node has left. The delay lets the node's last responses arrive before its
    /// connections close. Without those responses, a neighbor that is also leaving would assume that its handover to
    /// this node failed.
    /// </summary>
    private static readonly TimeSpan ShutdownDelayAfterLeave = TimeSpan.FromMilliseconds(200);

    private readonly NodeServerOptions _options;
    private readonly LinePrinter _printer;
    private readonly Action<string> _warn;
    private readonly TaskCompletionSource<NodeHost> _nodeHostStartedSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource<NodeHost> _nodeHostJoinedSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly CancellationTokenSource _registryPollCancellation = new();
    private readonly KestrelHost _grpcHost;
    private readonly RegistryClient? _registryClient;
    private NodeHost? _nodeHost;
    private Task _registryPollTask = Task.CompletedTask;
    private RingCrawler? _crawler;
    private KestrelHost? _webHost;

    private NodeServer(NodeServerOptions options, TextWriter output, Action<string> warn)
    {
        _options = options;
        _warn = warn;
        _registryClient = options.RegistryAddress is { } registry
            ? new RegistryClient(registry, options.Address, warn)
            : null;
        _grpcHost = ChordGrpcHostFactory.Create(options.Address);
        _grpcHost.AddGrpcService(new NodeService(_nodeHostJoinedSource.Task), ChordGrpcHostFactory.MaxMessageBytes);
        _grpcHost.AddGrpcService(new ChordService(_nodeHostJoinedSource.Task), ChordGrpcHostFactory.MaxMessageBytes);
        _grpcHost.AddGrpcService(
            new RingPeerService(_nodeHostStartedSource.Task, _grpcHost.StoppingToken),
            ChordGrpcHostFactory.MaxMessageBytes
        );
        _printer = new LinePrinter(output);
    }

    public NodeHost NodeHost => _nodeHost!;

    /// <summary>Completes when the event loop stops, and faults if the loop failed.</summary>
    public Task EventLoopExitTask => NodeHost.EventLoopExitTask;

    /// <summary>Starts listening, joins or creates the ring, and prints the node's position.</summary>
    /// <param name="output">Receives the console lines of the node.</param>
    /// <exception cref="ListenException">The port cannot be listened on.</exception>
    /// <exception cref="CommandException">
    /// The seed address is unusable, or its ring is full or incompatible.
    /// </exception>
    /// <exception cref="RpcException">The registry is unreachable, is not Ordo's, or has no free ID.</exception>
    public static async Task<NodeServer> StartAndJoinRingAsync(
        NodeServerOptions options,
        TextWriter output,
        Action<string> warn,
        CancellationToken cancellation
    )
    {
        if (options.SeedAddress == options.Address || options.RegistryAddress == options.Address)
        {
            throw new CommandException(
                $"cannot join through {options.Address}, which is this node's own address. Specify another "
                    + "node or a registry."
            );
        }

        var server = new NodeServer(options, output, warn);
        try
        {
            // Open all ports before joining. The node must be reachable before peers route to it. A port conflict must
            // also be detected before the node takes over any keys. Calls that arrive early wait until the node has
            // joined.
            await server._grpcHost.StartAsync(cancellation);
            await server.StartWebHostAsync(cancellation);
            await server.CreateOrJoinRingAsync(cancellation);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Hands the keys to the successor, and then informs the neighbors and the registry.</summary>
    /// <exception cref="CommandException">The node has left, but no other node took its keys.</exception>
    public async Task LeaveRingAndStopListeningAsync()
    {
        await _registryPollCancellation.CancelAsync();
        await _registryPollTask;
        if (_registryClient is not null)
        {
            // Fetch the registry's table again before leaving. A new node may have registered since the last poll, and
            // it may be the only node that can take the keys.
            await _registryClient.RefreshTableAsync(NodeHost, CancellationToken.None);
        }

        await NodeHost.BeginLeaveAsync();
        await await Task.WhenAny(NodeHost.EventLoopExitTask, NodeHost.AllNodesLeftTask);
        var error = await NodeHost.InvokeOnEventLoopAsync(
            (nodes, _) => nodes.Select(node => node.LeaveError).FirstOrDefault(error => error is not null)
        );
        if (_registryClient is not null)
        {
            await _registryClient.DeregisterAsync();
        }

        await Task.Delay(ShutdownDelayAfterLeave);
        await _grpcHost.StopAsync();
        _printer.EnqueueLine(ProtocolStrings.ShuttingDownMessage);
        if (error is not null)
        {
            throw new CommandException(
                $"could not hand over this node's keys: {error}. "
                    + "Keys without a copy on another node are lost. Save them again."
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        _nodeHostStartedSource.TrySetException(CreateStoppingError());
        _nodeHostJoinedSource.TrySetException(CreateStoppingError());
        await _registryPollCancellation.CancelAsync();
        await _registryPollTask;
        await (_webHost?.DisposeAsync() ?? ValueTask.CompletedTask);
        _crawler?.Dispose();
        await _grpcHost.StopAsync();
        await _grpcHost.DisposeAsync();
        await (_nodeHost?.DisposeAsync() ?? ValueTask.CompletedTask);
        _registryClient?.Dispose();
        await _printer.DisposeAsync();
        _registryPollCancellation.Dispose();
    }

    private static RpcException CreateStoppingError() =>
        new(new Status(StatusCode.Unavailable, "this node is stopping. Try another node"));

    private async Task StartWebHostAsync(CancellationToken cancellation)
    {
        if (_options.WebPort is { } port)
        {
            _crawler = new RingCrawler(_options.Address);
            var address = _options.Address with { Port = port };
            _webHost = new KestrelHost { PublicHostName = address.Host };
            _webHost.ConfigureLimits(WebEndpoints.RaiseRequestLineLimit);
            _webHost.ListenHttp(KestrelHost.ResolveEndPoint(address), $"{address}, the web page's address,");
            _webHost.MapRoutes(app => app.MapRingPageAndApi(_crawler, _options.TimeProvider));
            await _webHost.StartAsync(cancellation);
        }
    }

    private async Task CreateOrJoinRingAsync(CancellationToken cancellation)
    {
        if (_registryClient is null)
        {
            await JoinWithoutRegistryAsync(cancellation);
        }
        else
        {
            await JoinWithRegistryAsync(_registryClient, cancellation);
        }

        _nodeHostJoinedSource.SetResult(NodeHost);
        _printer.EnqueueLine(
            await NodeHost.InvokeOnEventLoopAsync((nodes, _) => FormatStatusLine(nodes[0]), cancellation)
        );
    }

    private async Task JoinWithoutRegistryAsync(CancellationToken cancellation)
    {
        var chordOptions = _options.ToChordOptions(new IdSpace(_options.IdBits, KeyHashAlgorithm.Sha1));
        var seed = _options.SeedAddress is { } other
            ? await SeedNodeResolver.ResolveAsync(other, NodeHost.FormatRingSettings(chordOptions), _warn, cancellation)
            : null;
        var ids = await NodeIdAllocator.AllocateAsync(
            chordOptions.IdSpace,
            _options.Address,
            _options.VirtualNodeCount,
            _options.SeedAddress,
            cancellation
        );
        var nodes = ids.ConvertAll(id => CreateNode(chordOptions, id));
        var host = StartNodeHost(chordOptions, nodes);
        _nodeHostStartedSource.SetResult(host);
        await host.InvokeOnEventLoopAsync(
            (_, now) =>
            {
                foreach (var node in nodes)
                {
                    CreateOrJoinRing(node, now, node == nodes[0] ? seed : seed ?? nodes[0].Self);
                }

                return true;
            },
            cancellation
        );
        await WaitUntilJoinedAsync(host, cancellation);
    }

    private async Task JoinWithRegistryAsync(RegistryClient registry, CancellationToken cancellation)
    {
        var bits = await registry.RegisterAsync(cancellation);
        try
        {
            var chordOptions = _options.ToChordOptions(new IdSpace(bits, KeyHashAlgorithm.Adler32));
            var host = StartNodeHost(
                chordOptions,
                [CreateNode(chordOptions, chordOptions.IdSpace.NumberToId(registry.AssignedNodeId))]
            );
            await registry.RefreshTableAsync(host, cancellation);

            // Accept messages from peers only now that this node has applied the registry's table. Before that, this
            // node would respond with NotOnRingResponse, and the peers would avoid it for a while.
            _nodeHostStartedSource.SetResult(host);
            _registryPollTask = registry.PollTableAsync(host, _registryPollCancellation.Token);
            await WaitUntilJoinedAsync(host, cancellation);
        }
        catch (OperationCanceledException)
        {
            // Deregister, so that the registry frees this node's ID. Stop polling first, because a poll would register
            // the node again.
            await _registryPollCancellation.CancelAsync();
            await _registryPollTask;
            await registry.DeregisterAsync();
            throw;
        }
    }

    /// <summary>Waits until all nodes have joined or the event loop fails.</summary>
    private static async Task WaitUntilJoinedAsync(NodeHost host, CancellationToken cancellation) =>
        await await Task.WhenAny(host.AllNodesJoinedTask, host.EventLoopExitTask).WaitAsync(cancellation);

    private static void CreateOrJoinRing(ChordNode node, Instant now, NodeRef? seed)
    {
        if (seed is null)
        {
            node.CreateRing(now);
        }
        else
        {
            node.Join(now, seed);
        }
    }

    private NodeHost StartNodeHost(ChordOptions chordOptions, IReadOnlyList<ChordNode> nodes)
    {
        _nodeHost = new NodeHost(chordOptions, _options.Address, _options.TimeProvider, _printer.EnqueueLine, _warn);
        _nodeHost.Start(nodes);
        return _nodeHost;
    }

    private ChordNode CreateNode(ChordOptions chordOptions, RingId id) =>
        new(
            chordOptions,
            new NodeRef(id, _options.Address.ToString()),
            new SeededRandom(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))))
        );

    private static string FormatStatusLine(ChordNode node)
    {
        var space = node.Options.IdSpace;
        return $"predecessor = {space.FormatId((node.RoutingTable.Predecessor ?? node.Self).Id)}, "
            + $"my id = {space.FormatId(node.Self.Id)}, successor = {space.FormatId(node.RoutingTable.Successor.Id)}";
    }
}
