using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>A registry whose responses a test can override.</summary>
internal sealed class FakeRegistry : ChordServices.ChordServicesBase, IAsyncDisposable
{
    private readonly List<NodeEntry> _registeredNodes = [];
    private readonly KestrelHost _grpcServer;
    private int _fingerTableRequestCount;
    private int _issuedIdCount;

    private FakeRegistry() => _grpcServer = ChordGrpcHostFactory.Create(Address);

    public HostAndPort Address { get; } = FreeAddress.Allocate();

    /// <summary>
    /// The registered nodes. The ring has 32 IDs, and this registry assigns them in the order 8, 16, 24, 1, 9, … An
    /// address that registers again gets the next ID.
    /// </summary>
    public IReadOnlyList<NodeEntry> RegisteredNodes => _registeredNodes;

    public int FingerTableRequestCount => Volatile.Read(ref _fingerTableRequestCount);

    /// <summary>
    /// Builds the finger table response for a node ID. If this property is null, the registry returns the correct
    /// table.
    /// </summary>
    public Func<int, pft_output>? FingerTableResponseOverride { get; set; }

    public static async Task<FakeRegistry> StartAsync()
    {
        var registry = new FakeRegistry();
        registry._grpcServer.AddGrpcService(registry, ChordGrpcHostFactory.MaxMessageBytes);
        await registry._grpcServer.StartAsync();
        return registry;
    }

    public async ValueTask DisposeAsync()
    {
        await _grpcServer.StopAsync();
        await _grpcServer.DisposeAsync();
    }

    public override Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => Task.FromResult(new connection_type_output { Type = ProtocolStrings.RegistryPeerType, IsOrdo = true });

    public override Task<register_output> register(register_input request, ServerCallContext context)
    {
        lock (_registeredNodes)
        {
            _issuedIdCount++;
            _registeredNodes.RemoveAll(node => node.Address == $"{request.Ipaddr}:{request.Port}");
            _registeredNodes.Add(
                new NodeEntry(((8 * _issuedIdCount) + (_issuedIdCount / 4)) % 32, $"{request.Ipaddr}:{request.Port}")
            );
            return Task.FromResult(new register_output { Id = _registeredNodes[^1].Id, M = "5" });
        }
    }

    public override Task<deregister_output> deregister(deregister_input request, ServerCallContext context) =>
        Task.FromResult(new deregister_output { State = true });

    public override Task<pft_output> populate_finger_table(pft_input request, ServerCallContext context)
    {
        var id = request.Id;
        Interlocked.Increment(ref _fingerTableRequestCount);
        lock (_registeredNodes)
        {
            var others = _registeredNodes.Select(node => node.Id).Where(other => other != id).DefaultIfEmpty(id);
            var predecessor = others.MinBy(other => (id - other + 32) % 32);
            var correctResponse = new pft_output
            {
                Predecessor = predecessor,
                FingerTable = { _registeredNodes.Select(node => $"{node}") },
            };
            return Task.FromResult(FingerTableResponseOverride?.Invoke(id) ?? correctResponse);
        }
    }

    public override Task<gci_output> get_chord_info(gci_input request, ServerCallContext context)
    {
        lock (_registeredNodes)
        {
            return Task.FromResult(new gci_output { Info = { _registeredNodes.Select(node => $"{node}") } });
        }
    }
}
