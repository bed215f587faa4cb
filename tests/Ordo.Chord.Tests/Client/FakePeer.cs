using Grpc.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Transport;
using Ordo.Chord.V1;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Tests.Client;

/// <summary>
/// Somebody who calls itself something, and answers as the test wants; what the test says nothing of it does not know.
/// </summary>
internal sealed class FakePeer : ChordServices.ChordServicesBase, IAsyncDisposable
{
    private readonly KestrelHost _server;

    public FakePeer() => _server = ChordListener.Create(Address);

    public HostAndPort Address { get; } = FreeAddress.Allocate();

    public Func<ServerCallContext, Task<string>> OnGetConnectionType { get; init; } = _ => Task.FromResult("Node");

    public Func<ServerCallContext, Task<gft_output>>? OnGetFingerTable { get; init; }

    public Func<save_input, save_output>? OnSave { get; init; }

    public Func<find_output>? OnFind { get; init; }

    public Func<remove_output>? OnRemove { get; init; }

    /// <summary>What it tells of itself in our own protocol; gets its address.</summary>
    public Func<string, NodeDescription>? OnDescribe { get; init; }

    public async Task<FakePeer> StartAsync()
    {
        _server.AddGrpcService(this, ChordListener.MaxMessageBytes);
        if (OnDescribe is not null)
        {
            _server.AddGrpcService(new FakeChordService(this), ChordListener.MaxMessageBytes);
        }

        await _server.StartAsync(TestContext.Current.CancellationToken);
        return this;
    }

    public override async Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => new() { Type = await OnGetConnectionType(context) };

    public override Task<gft_output> get_finger_table(gft_input request, ServerCallContext context) =>
        OnGetFingerTable?.Invoke(context) ?? base.get_finger_table(request, context);

    public override Task<save_output> save(save_input request, ServerCallContext context) =>
        OnSave is null ? base.save(request, context) : Task.FromResult(OnSave(request));

    public override Task<find_output> find(find_input request, ServerCallContext context) =>
        OnFind is null ? base.find(request, context) : Task.FromResult(OnFind());

    public override Task<remove_output> remove(remove_input request, ServerCallContext context) =>
        OnRemove is null ? base.remove(request, context) : Task.FromResult(OnRemove());

    public async ValueTask DisposeAsync()
    {
        await _server.StopAsync();
        await _server.DisposeAsync();
    }

    private sealed class FakeChordService(FakePeer peer) : V1.Chord.ChordBase
    {
        public override Task<NodeDescription> Describe(DescribeRequest request, ServerCallContext context) =>
            Task.FromResult(peer.OnDescribe!($"{peer.Address}"));
    }
}
