using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Client.Tests.Members;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Connections;

/// <summary>When a connection is left, and when not.</summary>
public sealed class MemberLinkTests
{
    [Fact]
    public async Task A_channel_that_somebody_closed_ends_calls_as_unavailable_and_not_sent()
    {
        var channel = Channel();
        channel.Dispose();
        var call = await Assert.ThrowsAsync<CallException>(() =>
            channel.CallAsync(Calls.Describe, new DescribeRequest(), TimeSpan.FromSeconds(1), CancellationToken.None)
        );
        Assert.Equal((StatusCode.Unavailable, false), (call.Code, call.WasSent));
        var stream = Assert.Throws<CallException>(() => channel.OpenStream(CancellationToken.None));
        Assert.Equal((StatusCode.Unavailable, false), (stream.Code, stream.WasSent));
    }

    [Fact]
    public async Task A_call_without_a_connection_was_not_sent()
    {
        using var channel = Channel();
        var call = await Assert.ThrowsAsync<CallException>(() =>
            channel.CallAsync(Calls.Describe, new DescribeRequest(), TimeSpan.FromSeconds(30), CancellationToken.None)
        );
        Assert.Equal((StatusCode.Unavailable, false), (call.Code, call.WasSent));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_that_a_member_holds_was_sent(bool isCancelled)
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        using var channel = new MemberChannel(
            new Uri($"http://{member.Address}"),
            ClientSettings.Of(new OrdoClientOptions(), TimeProvider.System, new LockedRandom(TestSeed.Get()))
        );
        using var cancel = new CancellationTokenSource();
        member.Hold = _ => new TaskCompletionSource().Task;
        member.SawCall = _ =>
        {
            if (isCancelled)
            {
                cancel.Cancel();
            }
            else
            {
                member.BreakConnections();
            }
        };
        var call = channel.CallAsync(Calls.Describe, new DescribeRequest(), TimeSpan.FromMinutes(1), cancel.Token);
        var failure = isCancelled
            ? (await Assert.ThrowsAsync<OperationCanceledException>(() => call)).InnerException
            : await Assert.ThrowsAsync<CallException>(() => call);
        Assert.True(Assert.IsType<CallException>(failure).WasSent);
    }

    [Fact]
    public void A_member_is_left_when_it_does_nothing_for_anybody_for_a_while()
    {
        using var channel = Channel();
        var link = new MemberLink(Nobody, channel);
        Assert.False(link.NoteRefusal(At(0)));
        Assert.False(link.NoteRefusal(At(10)));
        Assert.False(link.NoteRefusal(At(20)));
        Assert.True(link.NoteRefusal(At(100)));
        Assert.True(link.NoteOutcome());
        Assert.False(link.NoteOutcome());
        Assert.False(link.NoteRefusal(At(110)));
        Assert.False(link.NoteRefusal(At(300)));
        Assert.True(link.NoteRefusal(At(310)));
    }

    [Fact]
    public async Task A_client_that_gets_no_session_keeps_its_connection_and_says_why()
    {
        await using var world = await World.StartAsync();
        var member = world.Members[0];
        member.FailCall = method =>
            method == "OpenSession" ? FakeCluster.Failure(StatusCode.ResourceExhausted, "sessions-full") : null;
        var orders = world.Client.Sequence("orders");
        for (var i = 0; i < 3; i++)
        {
            var refused = await Assert.ThrowsAsync<OrdoRefusedException>(async () => await orders.NextAsync());
            Assert.Equal(OrdoRefusal.Full, refused.Refusal);
        }

        member.FailCall = _ => null;
        Assert.Equal(1, await orders.NextAsync());
        Assert.Equal(1, member.Connections);
    }

    [Fact]
    public async Task A_call_whose_own_time_is_over_leaves_the_connection_to_the_others()
    {
        await using var world = await World.StartAsync(timeout: TimeSpan.FromMinutes(2));
        var member = world.Members[0];
        var orders = world.Client.Sequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        member.Hold = method => method == "Get" ? new TaskCompletionSource().Task : Task.CompletedTask;
        var read = orders.GetAsync();
        await Assert.ThrowsAsync<OrdoNotDoneException>(() => read);
        Assert.Equal(2, await orders.NextAsync());
        Assert.Equal(1, member.Connections);
    }

    [Fact]
    public async Task A_member_that_leaves_a_call_without_an_answer_is_left_for_another_one()
    {
        await using var world = await World.StartAsync(members: 2, options => options.StallTimeout = World.SoonStalled);
        var orders = world.Client.Sequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        var first = world.Client.Links.Current;
        var holds = 0;
        foreach (var member in world.Members)
        {
            member.Hold = method =>
                method == "Get" && Interlocked.Increment(ref holds) == 1
                    ? new TaskCompletionSource().Task
                    : Task.CompletedTask;
        }

        Assert.Equal(1, (await orders.GetAsync())!.Last);
        Assert.NotSame(first, world.Client.Links.Current);
    }

    [Fact]
    public async Task Members_that_say_who_they_are_and_do_nothing_else_are_asked_less_and_less_often()
    {
        await using var world = await World.StartAsync(members: 2, timeout: World.Short);
        foreach (var member in world.Members)
        {
            member.FailCall = method =>
                method == "Describe" ? null : new RpcException(new Status(StatusCode.Internal, "Broken by the test."));
        }

        var call = world.Client.Sequence("orders").NextAsync().AsTask();
        await Assert.ThrowsAnyAsync<OrdoException>(() => call);
        Assert.InRange(world.Members.Sum(member => member.Connections), 0, 100); // Each waits half of 2 s at least in the end.
    }

    private static readonly Uri Nobody = new("http://127.0.0.1:1");

    private static MemberChannel Channel() =>
        new(Nobody, ClientSettings.Of(new OrdoClientOptions(), TimeProvider.System, new LockedRandom(TestSeed.Get())));

    private static TimeSpan At(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
