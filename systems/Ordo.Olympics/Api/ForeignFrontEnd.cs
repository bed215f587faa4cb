using System.Text.Json.Nodes;
using Ordo.Client;
using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Api;

/// <summary>The endpoints for a front end that uses the source's HTTP protocol for the multicast.</summary>
/// <remarks>
/// These endpoints accept calls only in the name of the foreign front end that has joined the group. Ordo's own front
/// ends use <see cref="OrderLink"/>, so a call in the name of one of them is forged and is rejected.
/// </remarks>
internal sealed class ForeignFrontEnd(IReplica<SharedGroup> group, OrderLoop order, Games games)
{
    private const int MaxPid = 999;

    private readonly Lock _gate = new();

    /// <summary>The latest time in a call that was accepted. Times never repeat across views.</summary>
    private long _latestTime;

    /// <summary>How long a foreign front end may hold up the multicast before it is removed from the group.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromSeconds(10);

    public void AddTo(Dictionary<(string, int), Method> methods)
    {
        methods[("joinMulticast", 3)] = arguments =>
            JoinAsync(Pid(arguments[0]), Arguments.Address(arguments[1]), secret: arguments[2]);
        methods[("multicastMsg", 3)] = arguments =>
            OnMessageAsync(Time(arguments[0]), new LamportTimestamp(Time(arguments[2]), Pid(arguments[1])));
        methods[("multicastAck", 4)] = arguments =>
            OnAckAsync(
                Time(arguments[0]),
                new LamportTimestamp(Time(arguments[2]), Pid(arguments[1])),
                Arguments.Address(arguments[3])
            );
    }

    private static int Pid(string text) => (int)Arguments.Integer(text, MaxPid);

    private static long Time(string text) => Arguments.Integer(text, long.MaxValue);

    /// <summary>Half of a view's times are accepted, so that no call can push the clocks into the next view.</summary>
    private static void CheckTime(ForeignMember member, long time)
    {
        var start = RequestOrder.StartOf(member.View);
        var end = start + (RequestOrder.TimesPerView / 2);
        if (time <= start || time > end)
        {
            throw new RequestException($"Logical time {time} is out of range. Use {start + 1} to {end}.");
        }
    }

    private async ValueTask<JsonObject> JoinAsync(int pid, string address, string secret)
    {
        await games.AuthenticateAsync(secret);
        var run = Random.Shared.NextInt64(1, long.MaxValue);
        if (!await group.SubmitAsync(new GroupChange.Join(pid, run, address, IsForeign: true)))
        {
            throw new RequestException($"Front end {pid} is already running. Choose another number.");
        }

        var member = await FindMemberAsync(address, foreign => foreign.Run == run);
        return new JsonObject { ["clock"] = RequestOrder.StartOf(member.View) };
    }

    private async ValueTask<JsonObject> OnMessageAsync(long clock, LamportTimestamp message)
    {
        var member = await FindMemberAsync($"{message.Sender}", foreign => foreign.Pid == message.Sender);
        CheckTime(member, clock);
        CheckTime(member, message.Time);
        lock (_gate)
        {
            // Later requests may already have been delivered on the strength of this member's earlier calls.
            if (message.Time <= _latestTime)
            {
                throw new RequestException(
                    $"Timestamp {message.Time} is not after {_latestTime}. Send calls one at a time, in order."
                );
            }

            Post(member, new OrderMessage.Request(message), message.Time);
        }

        return [];
    }

    private async ValueTask<JsonObject> OnAckAsync(long clock, LamportTimestamp message, string address)
    {
        var member = await FindMemberAsync(address, foreign => foreign.Address == address);
        CheckTime(member, clock);
        CheckTime(member, message.Time);
        lock (_gate)
        {
            Post(member, new OrderMessage.Ack(clock, new OrderMessage.Request(message)), message.Time);
        }

        return [];
    }

    private void Post(ForeignMember member, OrderMessage message, long time)
    {
        if (!order.TryPost(member.Run, new OrderFrame(member.View, message)))
        {
            throw new RequestException("Too many multicast messages are waiting. Repeat the call.");
        }

        _latestTime = Math.Max(_latestTime, time);
    }

    private async ValueTask<ForeignMember> FindMemberAsync(string name, Func<ForeignMember, bool> isCaller)
    {
        if (Find() is null)
        {
            await group.SyncAsync(); // It may just have joined through another front end.
        }

        return Find()
            ?? throw new RequestException(
                $"Front end {name} is not a foreign member of the multicast group. "
                    + "Call /joinMulticast/<pid>/<ip:port>/<auth> first."
            );

        ForeignMember? Find() => group.Read(state => state.Foreign) is { } member && isCaller(member) ? member : null;
    }
}
