using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Links;
using Ordo.Chord.Tests.Hosting;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Tests.Registry;

/// <summary>A node that only says who it is.</summary>
internal sealed class NodeUnderTest : ChordServices.ChordServicesBase, IAsyncDisposable
{
    private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ServerPorts _port;

    private NodeUnderTest(HostAndPort address) => (Address, _port) = (address, ChordPort.At(address));

    public HostAndPort Address { get; }

    /// <summary>What it says.</summary>
    public int Id { get; set; }

    /// <summary>Completes when it has been asked who it is.</summary>
    public Task Asked => _asked.Task;

    /// <summary>Completes when it has been asked once more: it has answered the first time then.</summary>
    public Task Answered => _answered.Task;

    /// <summary>Completes what it answers, once it is set: until then it is silent.</summary>
    public Task Silence { get; set; } = Task.CompletedTask;

    public static async Task<NodeUnderTest> StartAsync(HostAndPort? address = null)
    {
        var node = new NodeUnderTest(address ?? FreeAddress.Take());
        node._port.Add(node, ChordPort.MaxMessageBytes);
        await node._port.StartAsync();
        return node;
    }

    public override async Task<gft_output> get_finger_table(gft_input request, ServerCallContext context)
    {
        if (!_asked.TrySetResult())
        {
            _answered.TrySetResult();
        }

        await Silence.WaitAsync(context.CancellationToken);
        return new gft_output { Id = Id };
    }

    public async ValueTask DisposeAsync()
    {
        await _port.StopAsync();
        await _port.DisposeAsync();
    }
}
