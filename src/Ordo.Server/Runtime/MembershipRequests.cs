using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Submits membership changes and leadership transfers, and waits until they take effect.</summary>
internal sealed class MembershipRequests(
    RequestGateway gateway,
    PeerHost peers,
    MemberHostOptions options,
    TimeProvider time
)
{
    /// <summary>
    /// How often a leadership transfer checks for the new leader. The election usually takes a few of these intervals.
    /// </summary>
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(10);

    /// <inheritdoc cref="MemberHost.TransferLeaderAsync"/>
    public async Task<int?> TransferLeaderAsync(int? to)
    {
        if (await gateway.GetInfoAsync() is not { } info || info.LeaderId != info.SelfId)
        {
            return null;
        }

        // The caller passes a plain integer, such as 2 for member 2. Look up the full MemberId, which also has a
        // generation. The generation changes when the member's data directory is replaced.
        var target = to is { } number ? info.Configuration[number]?.Id ?? new MemberId(number) : MemberId.None;
        gateway.Post(new TransferLeadershipInput(target));
        var canChange = to != options.SelfId && peers.Links.Count > 0;
        var deadline = StepClock.Now + (2 * options.ElectionTimeoutMax);
        while (canChange && StepClock.Now < deadline)
        {
            await Task.Delay(LeaderPollInterval, time);
            if (await gateway.GetInfoAsync() is { LeaderId: { IsNone: false } leader } && leader != info.SelfId)
            {
                return leader.Value;
            }
        }

        return options.SelfId;
    }

    /// <inheritdoc cref="MemberHost.AddMemberAsync"/>
    public async Task<(int Member, Failure? Failure)> AddMemberAsync(
        Principal principal,
        string address,
        bool isLearner,
        TimeSpan timeout
    )
    {
        if (MemberAddress.TryParse(address) is not { } endpoint)
        {
            return (
                0,
                new Failure(
                    FailureKind.Rejected,
                    $"Invalid member address '{address}'. Use HOST:PORT, where PORT is the member's peer port."
                )
            );
        }

        var request = peers.CreateOutgoingHandshake(MemberId.None);
        var (handshake, error, _) = await PeerLink.ProbeWithHandshakeAsync(endpoint, request, peers.Certificates);
        if (handshake is null)
        {
            var reason =
                $"No member answers at {address}: {error} Start the new member first, and give the address "
                + "of its peer port.";
            return (0, new Failure(FailureKind.Rejected, reason));
        }

        var change = new MembershipChange.AddMember(handshake with { PeerAddress = address }, isLearner);
        return (handshake.From.Value, await ChangeMembershipAsync(principal, change, timeout));
    }

    /// <inheritdoc cref="MemberHost.ChangeMembershipAsync"/>
    public async Task<Failure?> ChangeMembershipAsync(Principal principal, MembershipChange change, TimeSpan timeout)
    {
        var caller = new CommandCompletionSource();
        gateway.Submit(new MembershipChangeInput(caller, change, principal));
        if (await Task.WhenAny(caller.Task, Task.Delay(timeout, time)) == caller.Task)
        {
            return (await caller.Task).Failure;
        }

        return new Failure(
            FailureKind.OutcomeUnknown,
            "The membership change was not applied before the deadline, but it may still take effect. See 'ordo "
                + "cluster status'."
        );
    }
}
