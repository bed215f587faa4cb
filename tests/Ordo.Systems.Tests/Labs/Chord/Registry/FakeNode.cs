using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Labs.Chord.Registry;

/// <summary>A node that only answers the registry's probes.</summary>
internal sealed class FakeNode : ChordServices.ChordServicesBase, IAsyncDisposable
{
    private readonly TaskCompletionSource _firstProbeSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _secondProbeSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly KestrelHost _grpcServer;

    private FakeNode(HostAndPort address) => (Address, _grpcServer) = (address, ChordGrpcHostFactory.Create(address));

    public HostAndPort Address { get; }

    public int ReportedNodeId { get; set; }

    /// <summary>Completes when the first probe arrives.</summary>
    public Task FirstProbeReceivedTask => _firstProbeSignal.Task;

    /// <summary>Completes when the second probe arrives, which shows that the first was answered.</summary>
    public Task SecondProbeReceivedTask => _secondProbeSignal.Task;

    /// <summary>Delays probe responses until this task completes.</summary>
    public Task ProbeResponseGateTask { get; set; } = Task.CompletedTask;

    public static async Task<FakeNode> StartAsync(HostAndPort? address = null)
    {
        var node = new FakeNode(address ?? FreeAddress.Allocate());
        node._grpcServer.AddGrpcService(node, ChordGrpcHostFactory.MaxMessageBytes);
        await node._grpcServer.StartAsync();
        return node;
    }

    public override async Task<gft_output> get_finger_table(gft_input request, ServerCallContext context)
    {
        if (!_firstProbeSignal.TrySetResult())
        {
            _secondProbeSignal.TrySetResult();
        }

        await ProbeResponseGateTask.WaitAsync(context.CancellationToken);
        return new gft_output { Id = ReportedNodeId };
    }

    public async ValueTask DisposeAsync()
    {
        await _grpcServer.StopAsync();
        await _grpcServer.DisposeAsync();
    }
}
