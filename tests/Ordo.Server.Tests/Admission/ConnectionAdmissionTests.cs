using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Server.Access;
using Ordo.Server.Admission;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Admission;

/// <summary>Tests who owns a connection, and which one is evicted. Users may hold 7 of the 8 slots.</summary>
public sealed class ConnectionAdmissionTests
{
    /// <summary>A scheduler without workers, so that a connection that needs a turn waits forever.</summary>
    private readonly FairScheduler _scheduler = new(maxWorkers: 0, new TestClock());
    private readonly Dictionary<Caller, Flow> _users = [];
    private readonly ConnectionAdmission _admission;

    public ConnectionAdmissionTests() =>
        _admission = new ConnectionAdmission(_scheduler, heapBytes: 0, NullLogger.Instance, new TestClock())
        {
            GetLimit = () => 8,
            FindUserFlow = caller => _users.GetValueOrDefault(caller),
        };

    [Fact]
    public async Task Anonymous_flood_displaces_only_the_oldest_connections_of_its_own_address()
    {
        var user = await ConnectAsync(CreateUser());
        var member = await ConnectAsync();
        member.AssignToMember();
        var newcomer = await ConnectAsync(address: 2);

        var flood = await ConnectManyAsync(20, _ => ConnectAsync());

        Assert.DoesNotContain([user, member, newcomer], connection => connection.IsEvicted);
        Assert.NotSame(flood[^1].Input, newcomer.Input);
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
        Assert.Equal(0, _admission.EvictionCount);

        var kept = await ConnectManyAsync(3, _ => ConnectAsync(modest));
        await ConnectManyAsync(20, _ => ConnectAsync(greedy));

        Assert.DoesNotContain(kept, connection => connection.IsEvicted);
        Assert.Equal(7, _admission.UserSlots.Held);
    }

    [Fact]
    public async Task Connection_of_a_proxy_does_not_count_against_one_of_its_users()
    {
        var greedy = CreateUser();
        var proxy = await ConnectAsync(greedy);
        proxy.AssignTo(CreateUser());
        proxy.AssignTo(greedy);
        proxy.AssignTo(CreateAnonymousCaller());

        await ConnectManyAsync(20, _ => ConnectAsync(greedy));

        Assert.False(proxy.IsEvicted);
        Assert.False(proxy.IsAnonymous);
    }

    [Fact]
    public async Task Idle_connection_of_a_revoked_user_becomes_anonymous()
    {
        var user = CreateUser();
        var connection = await ConnectAsync(user);
        _users.Remove(user);
        connection.Features.GetRequiredFeature<FakeConnection>().Heartbeat!();
        Assert.Equal((0L, 1L), (_admission.UserSlots.Held, _admission.AnonymousSlots.Held));
    }

    [Fact]
    public async Task Buffers_move_to_the_user_and_are_released()
    {
        var connection = await ConnectAsync();
        using (connection.Features.GetRequiredFeature<IMemoryPoolFeature>().MemoryPool.Rent(1 << 20))
        {
            Assert.Equal(1 << 20, _admission.AnonymousMemory.Held);
            connection.AssignTo(CreateUser());
            Assert.InRange(_admission.UserMemory.Held, 1_000_000, 1 << 20);
        }

        Assert.Equal((0L, 0L), (_admission.UserMemory.Held, _admission.AnonymousMemory.Held));
    }

    [Fact]
    public async Task Input_needs_a_turn_at_once_if_anonymous_rarely_for_a_user_and_never_for_a_member()
    {
        var (user, member) = (CreateUser(), await ConnectAsync());
        member.AssignToMember();
        Assert.Equal(0, await CountReadsWithoutTurnAsync(await ConnectAsync()));
        Assert.Equal(250, await CountReadsWithoutTurnAsync(await ConnectAsync(user)));
        Assert.Equal(0, await CountReadsWithoutTurnAsync(await ConnectAsync(user))); // The credit is per user.
        Assert.Equal(1000, await CountReadsWithoutTurnAsync(member));
    }

    private static async Task<int> CountReadsWithoutTurnAsync(AdmittedConnection connection)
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

    private static async Task<List<AdmittedConnection>> ConnectManyAsync(
        int count,
        Func<int, Task<AdmittedConnection>> connect
    )
    {
        List<AdmittedConnection> connections = [];
        while (connections.Count < count)
        {
            connections.Add(await connect(connections.Count));
        }

        return connections;
    }

    private static Caller CreateAnonymousCaller() =>
        new(authenticator: null!, tokenDigest: null, certificate: null, address: null) { Api = "http" };

    private Caller CreateUser()
    {
        var caller = CreateAnonymousCaller();
        _users[caller] = new Flow(_scheduler, _admission.UserMemory);
        return caller;
    }

    private async Task<AdmittedConnection> ConnectAsync(Caller? caller = null, int address = 1)
    {
        var connection = _admission.Admit(new FakeConnection { RemoteEndPoint = new IPEndPoint(address, port: 1) });
        connection.AssignTo(caller ?? CreateAnonymousCaller());
        await Eventually.TrueAsync("the evicted connections have closed", () =>
            _admission.AnonymousSlots.Evicting + _admission.UserSlots.Evicting == 0
        );
        return connection;
    }

    private sealed class FakeConnection : DefaultConnectionContext, IMemoryPoolFeature, IConnectionHeartbeatFeature
    {
        public FakeConnection()
        {
            Transport = new DuplexPipe(PipeReader.Create(new ReadOnlySequence<byte>([1])), new Pipe().Writer);
            Features.Set<IMemoryPoolFeature>(this);
            Features.Set<IConnectionHeartbeatFeature>(this);
            Features.Set(this);
        }

        public MemoryPool<byte> MemoryPool => MemoryPool<byte>.Shared;

        public Action? Heartbeat { get; private set; }

        public void OnHeartbeat(Action<object> action, object state) => Heartbeat += () => action(state);
    }
}
