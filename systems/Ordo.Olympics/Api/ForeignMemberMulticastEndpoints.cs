using System.Text.Json.Nodes;
using Ordo.Client;
using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Api;

/// <summary>
/// The multicast endpoints for a foreign front end, which is another implementation that uses only HTTP calls. See "A
/// foreign front end in the multicast" in this project's <c>docs/GUIDE.md</c>.
/// </summary>
/// <remarks>
/// These endpoints accept a multicast call only if it names the group's current foreign front end as its sender. Ordo's
/// own front ends use <see cref="WebSocketMulticastLink"/> instead, so a call that names one of them must be forged.
/// </remarks>
internal sealed class ForeignMemberMulticastEndpoints(
    IReplica<ReplicatedMulticastGroup> group,
    MulticastLoop multicast,
    ScoreService scoreService
)
{
    private const int MaxFrontEndId = 999;

    private readonly Lock _lock = new();

    /// <summary>
    /// The highest Lamport time of any request that the non-Ordo front end has sent or acknowledged. The value needs no
    /// reset when a front end joins, because every join moves the group to a higher range of Lamport times.
    /// </summary>
    private long _latestAcceptedLogicalTime;

    /// <summary>How long a non-Ordo front end may block message delivery before the group removes it.</summary>
    public static TimeSpan MulticastStallTimeout { get; } = TimeSpan.FromSeconds(10);

    public void MapEndpoints(Dictionary<(string, int), RpcHandler> methods)
    {
        methods[("joinMulticast", 3)] = arguments =>
            HandleJoinRequestAsync(
                ParseFrontEndId(arguments[0]),
                UrlPathArguments.ParseAddress(arguments[1]),
                secret: arguments[2]
            );
        methods[("multicastMsg", 3)] = arguments =>
            OnMulticastMessageAsync(
                ParseLogicalTime(arguments[0]),
                new LamportTimestamp(ParseLogicalTime(arguments[2]), ParseFrontEndId(arguments[1]))
            );
        methods[("multicastAck", 4)] = arguments =>
            OnMulticastAckAsync(
                ParseLogicalTime(arguments[0]),
                new LamportTimestamp(ParseLogicalTime(arguments[2]), ParseFrontEndId(arguments[1])),
                UrlPathArguments.ParseAddress(arguments[3])
            );
    }

    private static int ParseFrontEndId(string text) => (int)UrlPathArguments.ParseInteger(text, MaxFrontEndId);

    private static long ParseLogicalTime(string text) => UrlPathArguments.ParseInteger(text, long.MaxValue);

    /// <summary>
    /// Rejects a Lamport time that is out of range. Whenever a front end joins, the group moves to a higher range of
    /// Lamport times. A non-Ordo front end may use only the lower half of the current range. This keeps it from pushing
    /// the clocks into the next range.
    /// </summary>
    private static void EnsureLogicalTimeInRange(ForeignMember member, long time)
    {
        var start = GroupMulticast.GetViewStartLogicalTime(member.View);
        var end = start + (GroupMulticast.LogicalTimesPerView / 2);
        if (time <= start || time > end)
        {
            throw new RequestFailedException(
                $"Logical time {time} is out of range. Send a Lamport timestamp from {start + 1} to {end}."
            );
        }
    }

    private async ValueTask<JsonObject> HandleJoinRequestAsync(int pid, string address, string secret)
    {
        await scoreService.AuthenticateAsync(secret);
        var incarnation = Random.Shared.NextInt64(1, long.MaxValue);
        if (!await group.SubmitAsync(new GroupChange.Join(pid, incarnation, address, IsForeign: true)))
        {
            throw new RequestFailedException($"Front end {pid} is already running. Choose another front end number.");
        }

        var member = await GetCallingMemberOrThrowAsync(address, foreign => foreign.Incarnation == incarnation);
        return new JsonObject { ["clock"] = GroupMulticast.GetViewStartLogicalTime(member.View) };
    }

    private async ValueTask<JsonObject> OnMulticastMessageAsync(long clock, LamportTimestamp message)
    {
        var member = await GetCallingMemberOrThrowAsync($"{message.Sender}", foreign => foreign.Pid == message.Sender);
        EnsureLogicalTimeInRange(member, clock);
        EnsureLogicalTimeInRange(member, message.Time);
        lock (_lock)
        {
            // Reject a timestamp that does not increase. The front ends assume that a member sends nothing older than
            // its previous call, so they may already have delivered requests with later timestamps.
            if (message.Time <= _latestAcceptedLogicalTime)
            {
                throw new RequestFailedException(
                    $"Timestamp {message.Time} is not after {_latestAcceptedLogicalTime}, the latest accepted "
                        + "timestamp. Each timestamp must be greater than the previous one. Send calls one at a "
                        + "time, in order."
                );
            }

            PostToMulticastLoop(member, new GroupMessage.ClientRequestBatch(message), message.Time);
        }

        return [];
    }

    private async ValueTask<JsonObject> OnMulticastAckAsync(long clock, LamportTimestamp message, string address)
    {
        var member = await GetCallingMemberOrThrowAsync(address, foreign => foreign.Address == address);
        EnsureLogicalTimeInRange(member, clock);
        EnsureLogicalTimeInRange(member, message.Time);
        lock (_lock)
        {
            PostToMulticastLoop(
                member,
                new GroupMessage.Ack(clock, new GroupMessage.ClientRequestBatch(message)),
                message.Time
            );
        }

        return [];
    }

    private void PostToMulticastLoop(ForeignMember member, GroupMessage message, long time)
    {
        if (!multicast.TryEnqueueReceivedFrame(member.Incarnation, new MulticastFrame(member.View, message)))
        {
            throw new RequestFailedException("Too many multicast messages are waiting. Repeat the call later.");
        }

        _latestAcceptedLogicalTime = Math.Max(_latestAcceptedLogicalTime, time);
    }

    private async ValueTask<ForeignMember> GetCallingMemberOrThrowAsync(string name, Func<ForeignMember, bool> isCaller)
    {
        if (Find() is null)
        {
            // The caller may just have joined through another front end, so update the local replica before rejecting
            // the call.
            await group.SyncAsync();
        }

        return Find()
            ?? throw new RequestFailedException(
                $"Front end {name} has not joined the multicast group. A front end that does not run Ordo must call "
                    + "/joinMulticast/<pid>/<ip:port>/<auth> first."
            );

        ForeignMember? Find() =>
            group.Read(state => state.ForeignMember) is { } member && isCaller(member) ? member : null;
    }
}
