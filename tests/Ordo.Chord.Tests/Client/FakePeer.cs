using Grpc.Core;
using Ordo.Chord.Legacy;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.Transport;
using Ordo.Chord.V1;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Tests.Client;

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

    public Func<deligate_input, deligate_output>? KeyHandoverHandler { get; init; }

    /// <summary>Delays the response to protocol probes until this task completes.</summary>
    public Task? ProtocolProbeGateTask { get; init; }

    /// <summary>Builds the response to the <c>Describe</c> gRPC call. The argument is this peer's address.</summary>
    public Func<string, NodeDescription>? DescribeHandler { get; init; }

    public async Task<FakePeer> StartAsync()
    {
        _grpcServer.AddGrpcService(this, ChordGrpcHostFactory.MaxMessageBytes);
        if (DescribeHandler is not null)
        {
            _grpcServer.AddGrpcService(new FakeChordService(this), ChordGrpcHostFactory.MaxMessageBytes);
        }

        if (ProtocolProbeGateTask is { } gate)
        {
            _grpcServer.AddGrpcService(new SlowUnimplementedRingService(gate), ChordGrpcHostFactory.MaxMessageBytes);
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

    public override Task<deligate_output> deligate_ids(deligate_input request, ServerCallContext context) =>
        KeyHandoverHandler is null ? base.deligate_ids(request, context) : Task.FromResult(KeyHandoverHandler(request));

    public async ValueTask DisposeAsync()
    {
        await _grpcServer.StopAsync();
        await _grpcServer.DisposeAsync();
    }

    private sealed class SlowUnimplementedRingService(Task gate) : Ring.RingBase
    {
        public override async Task<GetRingInfoResponse> GetRingInfo(
            GetRingInfoRequest request,
            ServerCallContext context
        )
        {
            await gate.WaitAsync(context.CancellationToken);
            return await base.GetRingInfo(request, context);
        }
    }

    private sealed class FakeChordService(FakePeer peer) : V1.Chord.ChordBase
    {
        public override Task<NodeDescription> Describe(DescribeRequest request, ServerCallContext context) =>
            Task.FromResult(peer.DescribeHandler!($"{peer.Address}"));
    }
}
