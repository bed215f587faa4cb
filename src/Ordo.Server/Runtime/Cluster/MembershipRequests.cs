using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Submits membership changes and leadership transfers, and waits until they take effect.</summary>
/// <remarks>
/// With Raft, only the leader can execute these requests, so other members forward them over the peer connection. A
/// client behind a load balancer, such as the web console, could not reach the leader itself. With an external log,
/// every member executes membership changes.
/// </remarks>
internal sealed class MembershipRequests(RequestGateway gateway, PeerHost peers, OrdoMemberOptions options)
{
    /// <summary>How often a request checks whether the leader or the members have changed.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>How long the leader waits for a forwarded change. The follower usually has a shorter timeout.</summary>
    private static readonly TimeSpan ForwardedChangeTimeout = TimeSpan.FromMinutes(1);

    private static readonly Failure TimedOut = new(
        FailureKind.OutcomeUnknown,
        "The membership change was not applied before the deadline, but it may still take effect. See 'ordo "
            + "cluster status'."
    );

    /// <summary>One entry for each client request that waits for the leader's reply.</summary>
    private readonly ConcurrentDictionary<long, TaskCompletionSource<MembershipReply>> _pendingReplies = new();

    /// <summary>Hands leadership to a member, or to the best candidate if none is named.</summary>
    /// <returns>
    /// The IDs of the leader before and after the request. They are equal if no other member took over in time. Null if
    /// no leader is known.
    /// </returns>
    public async Task<(int Before, int After)?> TransferLeaderAsync(Principal principal, int? to)
    {
        if (await gateway.GetInfoAsync() is not { LeaderId: { IsNone: false } before } info)
        {
            return null;
        }

        var request = new MembershipRequest(MembershipRequestKind.TransferLeadership, to ?? 0);
        if (before == info.SelfId)
        {
            StartTransfer(request, info);
        }
        else
        {
            peers.Links.Send([(before, new ForwardedMembershipRequest(Id: 0, principal, request))]);
        }

        var canChange = to != before.Value && peers.Links.Count > 0;
        var deadline = options.Clock.GetInstant() + (2 * options.ElectionTimeoutMax);
        while (canChange && options.Clock.GetInstant() < deadline)
        {
            await Task.Delay(PollInterval, options.Clock);
            if (await gateway.GetInfoAsync() is { LeaderId: { IsNone: false } after } && after != before)
            {
                return (before.Value, after.Value);
            }
        }

        return (before.Value, before.Value);
    }

    /// <summary>Adds, promotes, removes or replaces a member, and waits until the change is applied.</summary>
    /// <returns>
    /// The ID of that member, and the failure if the change is not known to be applied. A rejection has the ID 0 only
    /// if no member was found at the request's address.
    /// </returns>
    public async Task<(int Member, Failure? Failure)> ChangeAsync(
        Principal principal,
        MembershipRequest request,
        TimeSpan timeout
    )
    {
        var deadline = options.Clock.GetInstant() + timeout;
        var info = await gateway.GetInfoAsync();
        if (IsFollower(info) || !options.LogBackend.Factory.StoresLogLocally)
        {
            // Confirm that the leader is alive. A request to a dead leader would end with an unknown outcome.
            // With an external log, this member plans the change, so it needs the current configuration.
            if (await CatchUpAsync(deadline) is { } failure)
            {
                return (0, failure);
            }

            info = await gateway.GetInfoAsync();
        }

        return IsFollower(info)
            ? await ForwardAsync(principal, request, info, deadline)
            : await SubmitAsync(principal, request, timeout);
    }

    /// <summary>Handles a forwarded request or a reply. Returns false for any other message.</summary>
    public bool TryHandle(MemberId from, PeerMessage message)
    {
        switch (message)
        {
            case ForwardedMembershipRequest forwarded:
                _ = ExecuteForwardedAsync(from, forwarded);
                return true;
            case MembershipReply reply:
                _pendingReplies.GetValueOrDefault(reply.Id)?.TrySetResult(reply);
                return true;
            default:
                return false;
        }
    }

    private static bool IsFollower([NotNullWhen(true)] LocalMemberInfo? info) =>
        info is { LeaderId.IsNone: false } && info.LeaderId != info.SelfId;

    private static bool IsRemovalOf(MemberId member, MembershipRequest request) =>
        request.Kind == MembershipRequestKind.Remove && request.MemberNumber == member.Value;

    private async Task<(int Member, Failure? Failure)> ForwardAsync(
        Principal principal,
        MembershipRequest request,
        LocalMemberInfo info,
        Instant deadline
    )
    {
        if (IsRemovalOf(info.SelfId, request))
        {
            var reason =
                $"Member {request.MemberNumber} cannot forward its own removal, because it would not receive the "
                + "leader's reply. Send the request to another member.";
            return (0, new Failure(FailureKind.Unavailable, reason));
        }

        var id = Random.Shared.NextInt64();
        var pending = new TaskCompletionSource<MembershipReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pendingReplies[id] = pending;
        try
        {
            peers.Links.Send([(info.LeaderId, new ForwardedMembershipRequest(id, principal, request))]);
            while (!pending.Task.IsCompleted)
            {
                if (options.Clock.GetInstant() >= deadline || await gateway.GetInfoAsync() is not { } current)
                {
                    return (0, TimedOut);
                }

                // A leader that removes itself may close its connections before it has sent the reply.
                if (IsRemovalOf(info.LeaderId, request) && current.Configuration.FindMember(info.LeaderId) is null)
                {
                    return (request.MemberNumber, null);
                }

                if (!IsRemovalOf(info.LeaderId, request) && current.Term != info.Term)
                {
                    return (
                        0,
                        new Failure(
                            FailureKind.OutcomeUnknown,
                            "The leader changed before it replied. See 'ordo cluster status'."
                        )
                    );
                }

                await Task.Delay(PollInterval, options.Clock);
            }
        }
        finally
        {
            _pendingReplies.TryRemove(id, out _);
        }

        var reply = await pending.Task;
        if (reply.Failure is null)
        {
            // The client expects to see the change in this member's status. It is committed even if this wait fails.
            await CatchUpAsync(deadline);
        }

        return (reply.MemberNumber, reply.Failure);
    }

    private async Task ExecuteForwardedAsync(MemberId from, ForwardedMembershipRequest forwarded)
    {
        if (forwarded.Request.Kind != MembershipRequestKind.TransferLeadership)
        {
            var (member, failure) = await SubmitAsync(forwarded.Principal, forwarded.Request, ForwardedChangeTimeout);
            peers.Links.Send([(from, new MembershipReply(forwarded.Id, member, failure))]);
        }
        else if (await gateway.GetInfoAsync() is { } info)
        {
            StartTransfer(forwarded.Request, info);
        }
    }

    private void StartTransfer(MembershipRequest request, LocalMemberInfo info)
    {
        // The request has a plain integer, such as 2 for member 2. Look up the full MemberId, which also has a
        // generation. The generation changes when the member's data directory is replaced.
        var number = request.MemberNumber;
        var target = number == 0 ? MemberId.None : info.Configuration[number]?.Id ?? new MemberId(number);
        gateway.Post(new TransferLeadershipInput(target));
    }

    /// <summary>Submits a change to this member, which rejects it if only a leader may execute it.</summary>
    private async Task<(int Member, Failure? Failure)> SubmitAsync(
        Principal principal,
        MembershipRequest request,
        TimeSpan timeout
    )
    {
        var (change, error) = request.Kind switch
        {
            MembershipRequestKind.Promote => (new MembershipChange.PromoteLearner(request.MemberNumber), null),
            MembershipRequestKind.Remove => (new MembershipChange.RemoveMember(request.MemberNumber), null),
            MembershipRequestKind.Replace => (new MembershipChange.ReplaceMember(request.MemberNumber), null),
            MembershipRequestKind.AddVoter => await ProbeNewMemberAsync(request.Address, isLearner: false),
            MembershipRequestKind.AddLearner => await ProbeNewMemberAsync(request.Address, isLearner: true),
            _ => throw new UnreachableException(),
        };
        if (change is null)
        {
            return (0, new Failure(FailureKind.Rejected, error!));
        }

        var caller = new CommandCompletionSource();
        gateway.Submit(new MembershipChangeInput(caller, change, principal));
        await Task.WhenAny(caller.Task, Task.Delay(timeout, options.Clock));
        return (change.MemberNumber, caller.Task.IsCompleted ? (await caller.Task).Failure : TimedOut);
    }

    private async Task<(MembershipChange? Change, string? Error)> ProbeNewMemberAsync(string address, bool isLearner)
    {
        if (MemberAddress.TryParse(address) is not { } endpoint)
        {
            return (null, $"Invalid member address '{address}'. Use HOST:PORT, where PORT is the member's peer port.");
        }

        var request = peers.CreateOutgoingHandshake(MemberId.None);
        var (handshake, error) = await PeerLink.ProbeAsync(endpoint, request, peers.Certificates, options.Clock);
        if (handshake is null)
        {
            var reason =
                $"No member answers at {address}: {error} Check that this is the address of the new member's peer "
                + "port, and that the member is running.";
            return (null, reason);
        }

        var peerAddress = MemberAddress.Format(endpoint);
        return (new MembershipChange.AddMember(handshake with { PeerAddress = peerAddress }, isLearner), null);
    }

    private async Task<Failure?> CatchUpAsync(Instant deadline)
    {
        var read = new ReadCompletionSource<bool>(_ => true);
        gateway.Submit(new ReadInput(read, IsLocal: false, deadline));
        return (await read.Task).Failure;
    }
}
