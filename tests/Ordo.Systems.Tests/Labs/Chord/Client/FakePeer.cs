using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Labs.Chord.V1;
using Ordo.Systems.Shared.Hosting;
using ChordBase = Ordo.Systems.Labs.Chord.V1.Chord.ChordBase;

namespace Ordo.Systems.Tests.Labs.Chord.Client;

/// <summary>A peer whose identity and responses are set by the test. Calls without a handler fail.</summary>
internal sealed class FakePeer : ChordServices.ChordServicesBase, IAsyncDisposable
{
    private readonly KestrelHost _grpcServer;

    public FakePeer() => _grpcServer = ChordGrpcHostFactory.Create(Address);

    public HostAndPort Address { get; } = FreeAddress.Allocate();

    public Func<ServerCallContext, Task<string>> GetConnectionTypeHandler { get; init; } = _ => Task.FromResult("Node");

    public Func<ServerCallContext, Task<gft_output>>? GetFingerTableHandler { get; init; }

    public Func<save_input, save_output>? SaveHandler { get; init; }

    public Func<find_output>? FindHandler { get; init; }

    public Func<remove_output>? RemoveHandler { get; init; }

    /// <summary>Builds the response to the <c>Describe</c> gRPC call. The argument is this peer's address.</summary>
    public Func<string, NodeDescription>? DescribeHandler { get; init; }

    public async Task<FakePeer> StartAsync()
    {
        _grpcServer.AddGrpcService(this, ChordGrpcHostFactory.MaxMessageBytes);
        if (DescribeHandler is not null)
        {
            _grpcServer.AddGrpcService(new FakeChordService(this), ChordGrpcHostFactory.MaxMessageBytes);
        }

        await _grpcServer.StartAsync(TestContext.Current.CancellationToken);
        return this;
    }

    public override async Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => new() { Type = await GetConnectionTypeHandler(context) };

    public override Task<gft_output> get_finger_table(gft_input request, ServerCallContext context) =>
        GetFingerTableHandler?.Invoke(context) ?? base.get_finger_table(request, context);

    public override Task<save_output> save(save_input request, ServerCallContext context) =>
        SaveHandler is null ? base.save(request, context) : Task.FromResult(SaveHandler(request));

    public override Task<find_output> find(find_input request, ServerCallContext context) =>
        FindHandler is null ? base.find(request, context) : Task.FromResult(FindHandler());

    public override Task<remove_output> remove(remove_input request, ServerCallContext context) =>
        RemoveHandler is null ? base.remove(request, context) : Task.FromResult(RemoveHandler());

    public async ValueTask DisposeAsync()
    {
        await _grpcServer.StopAsync();
        await _grpcServer.DisposeAsync();
    }

    private sealed class FakeChordService(FakePeer peer) : ChordBase
    {
        public override Task<NodeDescription> Describe(DescribeRequest request, ServerCallContext context) =>
            Task.FromResult(peer.DescribeHandler!($"{peer.Address}"));
    }
}
