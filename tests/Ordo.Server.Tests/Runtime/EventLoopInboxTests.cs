using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Runtime;

public sealed class EventLoopInboxTests
{
    private readonly EventLoopInbox _inbox = new();

    [Fact]
    public void Full_queue_of_one_user_delays_neither_peers_nor_other_users_nor_renewals()
    {
        var (flood, other) = (CreateCommand(tokenId: 1), CreateCommand(tokenId: 2));
        var renewal = flood with { Command = new RenewLeasesCommand([1]) };
        var fromPeer = new PeerConnectedInput(new MemberId(2));
        for (var i = 0; i < EventLoopInbox.MaxRequestsPerSender; i++)
        {
            Assert.True(_inbox.TryPostRequest(flood));
        }

        Assert.False(_inbox.TryPostRequest(flood));
        Assert.True(_inbox.TryPostRequest(other));
        Assert.True(_inbox.TryPostRequest(renewal));
        _inbox.Post(fromPeer);

        Assert.Same(fromPeer, Take());
        Assert.Same(flood, Take());
        Assert.Same(other, Take());
        Assert.Same(renewal, Take());
    }

    [Fact]
    public async Task Event_loop_waits_only_while_there_is_no_request()
    {
        var wait = _inbox.WaitToTakeAsync(TestContext.Current.CancellationToken).AsTask();
        Assert.False(wait.IsCompleted);

        _inbox.TryPostRequest(CreateCommand(tokenId: 1));
        _inbox.TryPostRequest(CreateCommand(tokenId: 1));

        Assert.True(await wait);
        Assert.NotNull(Take());
        Assert.True(_inbox.WaitToTakeAsync(TestContext.Current.CancellationToken).AsTask().IsCompleted);
    }

    private static SubmitCommandInput CreateCommand(ulong tokenId) =>
        new(
            new CommandCompletionSource(),
            new NextIdsCommand("ids"),
            SessionRequestId: null,
            Instant.DistantFuture,
            new Principal(PrincipalKind.Token, tokenId)
        );

    private MemberInput? Take()
    {
        List<MemberInput> inputs = [];
        _inbox.Take(inputs, maxCount: 1);
        return inputs.SingleOrDefault();
    }
}
