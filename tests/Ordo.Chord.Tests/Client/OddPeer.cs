using Grpc.Core;
using Ordo.Chord.Classic;
using Ordo.Chord.Links;
using Ordo.Chord.Tests.Hosting;
using Ordo.Chord.V1;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Tests.Client;

/// <summary>
/// Somebody who calls itself something, and answers as the test wants; what the test says nothing of it does not know.
/// </summary>
internal sealed class OddPeer : ChordServices.ChordServicesBase, IAsyncDisposable
{
    private readonly ServerPorts _port;

    public OddPeer() => _port = ChordPort.At(Address);

    public HostAndPort Address { get; } = FreeAddress.Take();

    public Func<ServerCallContext, Task<string>> Type { get; init; } = _ => Task.FromResult("Node");

    public Func<ServerCallContext, Task<gft_output>>? Fingers { get; init; }

    public Func<save_input, save_output>? Save { get; init; }

    public Func<find_output>? Find { get; init; }

    public Func<remove_output>? Remove { get; init; }

    /// <summary>What it tells of itself in our own protocol; gets its address.</summary>
    public Func<string, Description>? Tell { get; init; }

    public async Task<OddPeer> StartAsync()
    {
        _port.Add(this, ChordPort.MaxMessageBytes);
        if (Tell is not null)
        {
            _port.Add(new Own(this), ChordPort.MaxMessageBytes);
        }

        await _port.StartAsync(TestContext.Current.CancellationToken);
        return this;
    }

    public override async Task<connection_type_output> connection_type(
        connection_type_input request,
        ServerCallContext context
    ) => new() { Type = await Type(context) };

    public override Task<gft_output> get_finger_table(gft_input request, ServerCallContext context) =>
        Fingers?.Invoke(context) ?? base.get_finger_table(request, context);

    public override Task<save_output> save(save_input request, ServerCallContext context) =>
        Save is null ? base.save(request, context) : Task.FromResult(Save(request));

    public override Task<find_output> find(find_input request, ServerCallContext context) =>
        Find is null ? base.find(request, context) : Task.FromResult(Find());

    public override Task<remove_output> remove(remove_input request, ServerCallContext context) =>
        Remove is null ? base.remove(request, context) : Task.FromResult(Remove());

    public async ValueTask DisposeAsync()
    {
        await _port.StopAsync();
        await _port.DisposeAsync();
    }

    private sealed class Own(OddPeer peer) : V1.Chord.ChordBase
    {
        public override Task<Description> Describe(DescribeRequest request, ServerCallContext context) =>
            Task.FromResult(peer.Tell!($"{peer.Address}"));
    }
}
