using Ordo.Chord.Core;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Legacy;
using Ordo.Chord.RegistryMode;
using Ordo.Chord.Tests.Client;

namespace Ordo.Chord.Tests.Node;

/// <summary>Checks how the response of a node that speaks only the classic protocol is translated.</summary>
public sealed class LegacyProtocolForwarderTests
{
    private static readonly IdSpace IdSpace = new(5, KeyHashAlgorithm.Adler32);

    [Theory]
    [InlineData("31", 31)]
    [InlineData("32", 26)] // This ID is outside the ring.
    [InlineData("saved", 26)]
    public async Task A_save_reports_the_owner_although_it_is_not_in_the_local_table(string response, int owner)
    {
        await using var peer = new FakePeer { SaveHandler = _ => new save_output { State = true, Message = response } };
        await peer.StartAsync();
        var origin = new NodeRef(IdSpace.NumberToId(2), "127.0.0.1:1");
        var target = new NodeRef(IdSpace.NumberToId(26), $"{peer.Address}");
        var reply = new TaskCompletionSource<Envelope>();
        using var forwarder = new LegacyProtocolForwarder(new ChordOptions(IdSpace), reply.SetResult);
        var save = new Operation(
            origin,
            RequestId: 1,
            OperationKind.PutIfAbsent,
            "key",
            IdSpace.NumberToId(30),
            "text",
            OperationId: 1,
            [origin],
            IsAddressedToOwner: false,
            IsRetry: false
        );

        forwarder.ForwardOrRespond(new Envelope(origin, target, save));

        var outcome = Assert.IsType<OperationOutcome>((await reply.Task).Message);
        Assert.Equal(owner, IdSpace.ToLegacyId(outcome.Owner!.Id));
    }
}
