using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Server.FlowControl;

namespace Ordo.Server.Tests.FlowControl;

/// <summary>Tests who owns a connection, and which one is evicted. Users may hold 7 of the 8 slots.</summary>
public sealed class ConnectionLimiterTests
{
    /// <summary>A scheduler without workers, so that a connection that needs a turn waits forever.</summary>
    private readonly FairScheduler _scheduler = new(maxWorkers: 0, new TestClock());
    private readonly ConnectionLimiter _limiter;
    private readonly List<LimitedConnection> _connections = [];

    public ConnectionLimiterTests() =>
        _limiter = new ConnectionLimiter(() => 8, 8 << 20, CreateUser(), NullLogger.Instance, new TestClock());

    [Fact]
    public async Task Anonymous_flood_displaces_only_the_oldest_connections_of_its_own_address()
    {
        var user = await ConnectAsync(CreateUser());
        var member = await ConnectAsync();
        member.AssignToMember();
        var newcomer = await ConnectAsync(address: 2);

        var flood = await ConnectManyAsync(20, _ => ConnectAsync());

        Assert.DoesNotContain([user, member, newcomer], connection => connection.IsEvicted);
        Assert.NotSame(flood[^1].InputFlow, newcomer.InputFlow);
        Assert.Equal(flood[^6..], flood.Where(connection => !connection.IsEvicted));
    }

    [Fact]
    public async Task Flood_from_many_addresses_displaces_the_oldest_connections()
    {
        var flood = await ConnectManyAsync(20, index => ConnectAsync(address: index));
        Assert.Equal(flood[^8..], flood.Where(connection => !connection.IsEvicted));
    }

    [Fact]
    public async Task One_user_may_take_nearly_all_slots_until_another_needs_them()
    {
        var (greedy, modest) = (CreateUser(), CreateUser());
        await ConnectManyAsync(7, _ => ConnectAsync(greedy));
        Assert.Equal(0, _limiter.UserSlots.EvictionCount);

        var kept = await ConnectManyAsync(3, _ => ConnectAsync(modest));
        await ConnectManyAsync(20, _ => ConnectAsync(greedy));

        Assert.DoesNotContain(kept, connection => connection.IsEvicted);
        Assert.Equal(7, _limiter.UserSlots.Held);
    }

    [Fact]
    public async Task Connection_belongs_to_its_first_user()
    {
        var first = CreateUser();
        var connection = await ConnectAsync(first);

        connection.AssignTo(CreateUser());
        connection.AssignTo(_limiter.Anonymous);

        Assert.Same(first.Input, connection.InputFlow);
    }

    [Fact]
    public async Task Buffers_take_slots_which_move_to_the_user_and_are_released()
    {
        var connection = await ConnectAsync();
        using (connection.Features.GetRequiredFeature<IMemoryPoolFeature>().MemoryPool.Rent(2 << 20))
        {
            Assert.Equal(3, _limiter.AnonymousSlots.Held);
            connection.AssignTo(CreateUser());
            Assert.Equal(3, _limiter.UserSlots.Held);
        }

        Assert.Equal((1L, 0L), (_limiter.UserSlots.Held, _limiter.AnonymousSlots.Held));
    }

    [Fact]
    public async Task Growing_buffers_displace_anonymous_connections_and_then_their_own()
    {
        var (greedy, modest) = (await ConnectAsync(CreateUser()), await ConnectAsync(CreateUser()));
        var anonymous = await ConnectManyAsync(6, _ => ConnectAsync());

        while (!greedy.IsEvicted)
        {
            greedy.AddMemory(_limiter.BytesPerSlot);
        }

        Assert.Single(anonymous, connection => !connection.IsEvicted);
        Assert.False(modest.IsEvicted);
    }

    [Fact]
    public async Task Anonymous_connection_has_priority_only_for_its_handshake()
    {
        var connection = await ConnectAsync();
        Assert.Same(_limiter.Anonymous.Priority, connection.InputFlow);

        connection.AddInputCost(TimeSpan.FromSeconds(1));
        Assert.Same(_limiter.Anonymous.Input, connection.InputFlow);
    }

    [Fact]
    public async Task Input_needs_a_turn_soon_if_anonymous_rarely_for_a_user_and_never_for_a_member()
    {
        var (user, member) = (CreateUser(), await ConnectAsync());
        member.AssignToMember();
        Assert.Equal(20, await CountReadsWithoutTurnAsync(await ConnectAsync()));
        Assert.Equal(250, await CountReadsWithoutTurnAsync(await ConnectAsync(user)));
        Assert.Equal(0, await CountReadsWithoutTurnAsync(await ConnectAsync(user))); // The credit is per user.
        Assert.Equal(1000, await CountReadsWithoutTurnAsync(member));
    }

    private static async Task<int> CountReadsWithoutTurnAsync(LimitedConnection connection)
    {
        var input = connection.Transport.Input;
        var count = 0;
        while (count < 1000 && input.ReadAsync().AsTask() is { IsCompleted: true } read)
        {
            input.AdvanceTo((await read).Buffer.Start);
            count++;
        }

        return count;
    }

    private static async Task<List<LimitedConnection>> ConnectManyAsync(
        int count,
        Func<int, Task<LimitedConnection>> connect
    )
    {
        List<LimitedConnection> connections = [];
        while (connections.Count < count)
        {
            connections.Add(await connect(connections.Count));
        }

        return connections;
    }

    private UserFlows CreateUser() => new(_scheduler, new FairPool(1));

    /// <summary>Adds a connection, and ends those that it has displaced, as Kestrel would.</summary>
    private async Task<LimitedConnection> ConnectAsync(UserFlows? user = null, int address = 1)
    {
        var socket = new FakeConnection
        {
            RemoteEndPoint = new IPEndPoint(address, port: 1),
            Transport = new DuplexPipe(PipeReader.Create(new ReadOnlySequence<byte>([1])), new Pipe().Writer),
        };
        var connection = new LimitedConnection(socket, _limiter);
        connection.AssignTo(user ?? _limiter.Anonymous);
        _connections.Add(connection);
        foreach (var evicted in _connections.Where(other => other.IsEvicted))
        {
            await evicted.DisposeAsync();
        }

        return connection;
    }

    private sealed class FakeConnection : DefaultConnectionContext
    {
        public override void Abort(ConnectionAbortedException abortReason)
        {
            // The base class would fail if the connection has been disposed, which a socket tolerates.
        }
    }
}
