using System.Net.Sockets;
using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Legacy;
using Ordo.Chord.RegistryMode;
using Ordo.Chord.Tests.Client;

namespace Ordo.Chord.Tests.Node;

/// <summary>
/// Tests how an Ordo node interprets responses from other Chord implementations, which support only classic.proto.
/// </summary>
[Kind(TestKind.RealTime)]
public sealed class LegacyProtocolForwarderTests
{
    private static readonly IdSpace IdSpace = new(5, KeyHashAlgorithm.Adler32);

    [Theory]
    [InlineData("31", 31)]
    [InlineData("32", 26)] // The ring's IDs end at 31, so the forwarder reports the peer's own ID, 26.
    [InlineData("saved", 26)]
    public async Task A_save_reports_the_owner_although_it_is_not_in_the_local_table(string response, int owner)
    {
        await using var peer = new FakePeer { SaveHandler = _ => new save_output { State = true, Message = response } };
        await peer.StartAsync();

        var outcome = await ForwardAsync(peer, OperationKind.PutIfAbsent);

        Assert.Equal(owner, IdSpace.ToLegacyId(outcome.Owner!.Id));
    }

    [Fact]
    public async Task A_put_of_a_new_key_removes_nothing()
    {
        await using var peer = new FakePeer { SaveHandler = _ => new save_output { State = true } };
        await peer.StartAsync();

        // The fake peer has no handler for remove. Success therefore shows that the forwarder did not call remove.
        Assert.Equal(OutcomeKind.Success, (await ForwardAsync(peer, OperationKind.Put)).Kind);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(2, false)]
    [InlineData(0, true)]
    public async Task A_put_stores_the_new_text_despite_failures_after_the_remove(
        int failedSaves,
        bool losesRemoveReply
    )
    {
        string? storedText = "old";
        await using var peer = new FakePeer
        {
            RemoveHandler = () =>
            {
                storedText = null;
                return losesRemoveReply ? throw Unavailable() : new remove_output { State = true };
            },
            SaveHandler = request =>
            {
                var isAbsent = storedText is null;
                if (isAbsent && failedSaves-- > 0)
                {
                    throw Unavailable();
                }

                storedText ??= request.Text;
                return new save_output { State = isAbsent };
            },
        };
        await peer.StartAsync();

        var outcome = await ForwardAsync(peer, OperationKind.Put);

        Assert.Equal((OutcomeKind.Success, "text"), (outcome.Kind, storedText));

        static RpcException Unavailable() => new(new Status(StatusCode.Unavailable, "try again"));
    }

    [Fact]
    public async Task A_put_has_an_unknown_outcome_if_the_node_becomes_unreachable_after_the_remove()
    {
        FakePeer? peer = null;
        Task? stopped = null;
        peer = new FakePeer
        {
            SaveHandler = _ => new save_output { State = false },
            RemoveHandler = () =>
            {
                // A graceful shutdown closes the port, but still delivers the response to this call.
                stopped = peer!.DisposeAsync().AsTask();
                SpinWait.SpinUntil(() => RefusesConnections(peer));
                return new remove_output { State = true };
            },
        };
        await peer.StartAsync();

        var outcome = await ForwardAsync(peer, OperationKind.Put);
        await stopped!;

        Assert.Equal(OutcomeKind.Unknown, outcome.Kind);
        Assert.Contains("old value may have been removed", outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_to_an_unreachable_node_is_rejected_only_on_its_first_attempt()
    {
        await using var peer = new FakePeer(); // The test never starts this peer, so nothing listens at its address.

        Assert.Equal(OutcomeKind.Rejected, (await ForwardAsync(peer, OperationKind.Put)).Kind);
        Assert.Equal(OutcomeKind.Unknown, (await ForwardAsync(peer, OperationKind.Put, isRetry: true)).Kind);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_refused_entry_is_rescued_before_its_sender_may_delete_it(bool isFileWritable)
    {
        await using var peer = new FakePeer { SaveHandler = save => new save_output { State = save.Key == "a" } };
        await peer.StartAsync();
        using var folder = new TemporaryFolder();
        var path = isFileWritable ? folder["rescued"] : folder.Path;
        var warnings = new List<string>();
        var reply = new TaskCompletionSource<Envelope>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var forwarder = new LegacyProtocolForwarder(
            new ChordOptions(IdSpace),
            new RescueFile(path, IdSpace, warnings.Add),
            reply.SetResult
        );
        var origin = new NodeRef(IdSpace.NumberToId(16), "127.0.0.1:1");
        var target = new NodeRef(IdSpace.NumberToId(2), $"{peer.Address}");
        var request = new StoreEntriesRequest(1, [CreateEntry("a"), CreateEntry("A")], ReplicaRangeStart: null);

        forwarder.ForwardOrRespond(new Envelope(origin, target, request));
        await reply.Task;

        var rescued = isFileWritable ? File.ReadLines(path) : warnings.Skip(1);
        Assert.Equal("""{"id":2,"key":"A","text":"text","reason":"unaccepted"}""", Assert.Single(rescued));

        static StoreEntry CreateEntry(string key) =>
            new(new EntryName(IdSpace.HashKey(key), key), "text", new EntryVersion(1, 1), []);
    }

    private static async Task<OperationOutcome> ForwardAsync(FakePeer peer, OperationKind kind, bool isRetry = false)
    {
        var origin = new NodeRef(IdSpace.NumberToId(2), "127.0.0.1:1");
        var target = new NodeRef(IdSpace.NumberToId(26), $"{peer.Address}");
        var reply = new TaskCompletionSource<Envelope>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var folder = new TemporaryFolder();
        var rescueFile = new RescueFile(folder["rescued"], IdSpace, Assert.Fail);
        using var forwarder = new LegacyProtocolForwarder(new ChordOptions(IdSpace), rescueFile, reply.SetResult);
        var operation = new Operation(
            origin,
            RequestId: 1,
            kind,
            "key",
            IdSpace.NumberToId(30),
            "text",
            OperationId: 1,
            [origin],
            IsAddressedToOwner: false,
            isRetry
        );

        forwarder.ForwardOrRespond(new Envelope(origin, target, operation));

        return Assert.IsType<OperationOutcome>((await reply.Task).Message);
    }

    private static bool RefusesConnections(FakePeer peer)
    {
        try
        {
            using var client = new TcpClient(peer.Address.Host, peer.Address.Port);
            return false;
        }
        catch (SocketException)
        {
            return true;
        }
    }
}
