using System.Security.Cryptography;
using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Client;
using Ordo.Chord.Core;
using Ordo.Chord.Links;
using Ordo.Chord.RegistryRing;
using Ordo.Chord.Services;
using Ordo.Chord.Web;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Node;

/// <summary>
/// A node with its port: the shell of <see cref="ChordNode"/>, in a registry's ring or in one without.
/// </summary>
internal sealed class NodeServer : IAsyncDisposable
{
    /// <summary>
    /// How long the port stays open after the node has left. A neighbor that sees the connection close before the
    /// node's last response arrives would have to assume that its own handover failed.
    /// </summary>
    private static readonly TimeSpan LingerTime = TimeSpan.FromMilliseconds(200);

    private readonly NodeServerOptions _options;
    private readonly LinePrinter _printer;
    private readonly Action<string> _warn;
    private readonly TaskCompletionSource<NodeHost> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<NodeHost> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private readonly ServerPorts _port;
    private readonly PeerKinds _kinds;
    private readonly RegistryLink? _registry;
    private NodeHost? _host;
    private Task _following = Task.CompletedTask;
    private RingWalk? _walk;
    private ServerPorts? _page;

    private NodeServer(NodeServerOptions options, TextWriter output, Action<string> warn)
    {
        _options = options;
        _warn = warn;
        _kinds = new PeerKinds(options.TimeProvider);
        _registry = options.Registry is { } registry ? new RegistryLink(registry, options.Address, _kinds, warn) : null;
        _port = ChordPort.At(options.Address);
        _port.Add(new ClassicFace(_ready.Task, RefreshAsync), ChordPort.MaxMessageBytes);
        _port.Add(new NodeFacade(_ready.Task), ChordPort.MaxMessageBytes);
        _port.Add(new ChordFace(_ready.Task), ChordPort.MaxMessageBytes);
        _port.Add(new RingFace(_started.Task, _port.Stopping), ChordPort.MaxMessageBytes);
        _printer = new LinePrinter(output);
    }

    public NodeHost Host => _host!;

    /// <summary>Ends when the node cannot go on.</summary>
    public Task Ended => Host.Ended;

    /// <summary>Listens, comes onto the ring, and says so on the output.</summary>
    /// <param name="output">Receives the console lines of the node.</param>
    /// <exception cref="PortException">The port cannot be listened on.</exception>
    /// <exception cref="CommandException">The node to join can never be joined.</exception>
    /// <exception cref="RpcException">The registry does not answer or has no place.</exception>
    public static async Task<NodeServer> StartAsync(
        NodeServerOptions options,
        TextWriter output,
        Action<string> warn,
        CancellationToken cancellation
    )
    {
        if (options.Join == options.Address || options.Registry == options.Address)
        {
            throw new CommandException(
                $"{options.Address} is the node's own address, and it would come onto a ring through itself: name another node or a registry."
            );
        }

        var server = new NodeServer(options, output, warn);
        try
        {
            // In reach before the ring leads anybody here, and with all ports before it takes over anything; calls wait
            // for its place.
            await server._port.StartAsync(cancellation);
            await server.OpenPageAsync(cancellation);
            await server.EnterAsync(cancellation);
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
    public async Task LeaveAsync()
    {
        await _stop.CancelAsync();
        await _following;
        if (_registry is not null)
        {
            // A node that registered since the last poll may be the only one that stays.
            await _registry.RefreshAsync(Host, null, CancellationToken.None);
        }

        await Host.LeaveAsync();
        await await Task.WhenAny(Host.Ended, Host.Gone);
        var problem = await Host.CallAsync(
            (nodes, _) => nodes.Select(node => node.LeaveProblem).FirstOrDefault(problem => problem is not null)
        );
        if (_registry is not null)
        {
            await _registry.DeregisterAsync();
            problem ??= await new RangeHandover(Host, _kinds, _warn).HandOverAsync();
        }

        await Task.Delay(LingerTime);
        await _port.StopAsync();
        _printer.Print(ClassicTexts.ShuttingDown);
        if (problem is not null)
        {
            throw new CommandException(
                $"could not hand over this node's keys: {problem}. "
                    + "Keys without a copy on another node are lost; save them again."
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        _started.TrySetException(IsEnding());
        _ready.TrySetException(IsEnding());
        await _stop.CancelAsync();
        await _following;
        await (_page?.DisposeAsync() ?? ValueTask.CompletedTask);
        _walk?.Dispose();
        await _port.StopAsync();
        await _port.DisposeAsync();
        await (_host?.DisposeAsync() ?? ValueTask.CompletedTask);
        _registry?.Dispose();
        await _printer.DisposeAsync();
        _stop.Dispose();
    }

    private static RpcException IsEnding() =>
        new(new Status(StatusCode.Unavailable, "this node is ending: ask another one"));

    private async Task OpenPageAsync(CancellationToken cancellation)
    {
        if (_options.WebPort is { } port)
        {
            _walk = new RingWalk(_options.Address);
            var address = _options.Address with { Port = port };
            _page = new ServerPorts { HostName = address.Host };
            _page.Limit(WebFace.Allow);
            _page.ListenWeb(ServerPorts.Resolve(address), $"{address}, the port of the page,");
            _page.Map(app => app.MapRingPages(_walk, _options.TimeProvider));
            await _page.StartAsync(cancellation);
        }
    }

    private async Task EnterAsync(CancellationToken cancellation)
    {
        if (_registry is null)
        {
            await EnterRingAsync(cancellation);
        }
        else
        {
            await EnterTableAsync(_registry, cancellation);
        }

        _ready.SetResult(Host);
        _printer.Print(await Host.CallAsync((nodes, _) => LineOf(nodes[0]), cancellation));
    }

    private async Task EnterRingAsync(CancellationToken cancellation)
    {
        var chord = _options.ToChord(new RingSpace(_options.Bits, KeyHash.Sha1));
        var through = _options.Join is { } other
            ? await RingDoor.FindAsync(other, NodeHost.RingName(chord), _warn, cancellation)
            : null;
        var places = await FreePlaces.FindAsync(
            chord.Space,
            _options.Address,
            _options.VirtualNodes,
            _options.Join,
            cancellation
        );
        var nodes = places.ConvertAll(place => NewNode(chord, place));
        var host = StartHost(chord, nodes);
        _started.SetResult(host);
        await host.CallAsync(
            (_, now) =>
            {
                foreach (var node in nodes)
                {
                    Enter(node, now, node == nodes[0] ? through : through ?? nodes[0].Self);
                }

                return true;
            },
            cancellation
        );
        await JoinedAsync(host, cancellation);
    }

    private async Task EnterTableAsync(RegistryLink registry, CancellationToken cancellation)
    {
        var bits = await registry.RegisterAsync(cancellation);
        try
        {
            var chord = _options.ToChord(new RingSpace(bits, KeyHash.Adler32));
            var host = StartHost(chord, [NewNode(chord, chord.Space.FromNumber(registry.Id))]);
            await registry.RefreshAsync(host, null, cancellation);

            // Others see it in the table already. What they say waits until it has its place: a node that says it has
            // none is not asked again for a while.
            _started.SetResult(host);
            _following = registry.FollowAsync(host, _stop.Token);
            await JoinedAsync(host, cancellation);
            await new RangeHandover(host, _kinds, _warn).TakeOverAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            // The place that was given is nobody's again.
            await registry.DeregisterAsync();
            throw;
        }
    }

    /// <summary>Waits until all nodes are on the ring, or the loop is broken.</summary>
    private static async Task JoinedAsync(NodeHost host, CancellationToken cancellation) =>
        await await Task.WhenAny(host.Joined, host.Ended).WaitAsync(cancellation);

    private static void Enter(ChordNode node, Instant now, NodeRef? through)
    {
        if (through is null)
        {
            node.Create(now);
        }
        else
        {
            node.Join(now, through);
        }
    }

    private NodeHost StartHost(ChordOptions chord, IReadOnlyList<ChordNode> nodes)
    {
        _host = new NodeHost(chord, _options.Address, _options.TimeProvider, _printer.Print, _warn);
        _host.Start(nodes);
        return _host;
    }

    private ChordNode NewNode(ChordOptions chord, RingId id) =>
        new(
            chord,
            new NodeRef(id, _options.Address.ToString()),
            new SeededRandom(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))))
        );

    private Task RefreshAsync(int asked, CancellationToken cancellation) =>
        _registry?.RefreshAsync(Host, asked, cancellation) ?? Task.CompletedTask;

    private static string LineOf(ChordNode node)
    {
        var space = node.Options.Space;
        return $"predecessor = {space.Show((node.Table.Predecessor ?? node.Self).Id)}, my id = {space.Show(node.Self.Id)}, successor = {space.Show(node.Table.Successor.Id)}";
    }
}
