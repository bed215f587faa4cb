using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

// Who takes part and who leads, when somebody asks for a change of it, and when it has changed.
internal sealed partial class MemberHost
{
    private static readonly TimeSpan TransferLook = TimeSpan.FromMilliseconds(10); // An election takes a few of them.

    /// <summary>Has another member lead: the one that is named, or whoever suits best.</summary>
    /// <returns>Who leads then; this one still when nobody took over in time. Null when it did not lead.</returns>
    public async Task<int?> TransferLeaderAsync(int? to)
    {
        if (await ViewAsync() is not { } view || view.Leader != view.Self)
        {
            return null;
        }

        // Callers know only a member's number, but Raft identifies a replaced member by its generation too.
        var target = to is { } number ? view.Roster[number]?.Id ?? new MemberId(number) : MemberId.None;
        PostQuietly(new TransferInput(target));
        for (
            var until = TurnClock.Now + (2 * _options.ElectionTimeoutMax);
            to != Self.Value && _links.Count > 0 && TurnClock.Now < until;

        )
        {
            await Task.Delay(TransferLook, _time);
            if (await ViewAsync() is { Leader: { IsNone: false } leader } && leader != view.Self)
            {
                return leader.Value;
            }
        }

        return Self.Value;
    }

    /// <summary>Has a member join that was just started.</summary>
    /// <param name="address">Of its peer port, as <c>host:port</c>.</param>
    /// <param name="isLearner">Whether it stays without a vote, instead of getting one once it has caught up.</param>
    /// <returns>Its number once it takes part, or why it does not.</returns>
    public async Task<(int Member, Failure? Failure)> AddAsync(
        Principal principal,
        string address,
        bool isLearner,
        TimeSpan deadline
    )
    {
        if (MemberAddress.TryParse(address) is not { } place)
        {
            return (
                0,
                new Failure(FailureKind.Refused, "The address of a member is that of its peer port, as HOST:PORT.")
            );
        }

        var (hello, problem, _) = await PeerLink.AskAsync(
            place,
            ((IPeerHost)this).HelloTo(MemberId.None),
            _options.Certificates?.Invoke()
        );
        return hello is null
            ? (
                0,
                new Failure(
                    FailureKind.Refused,
                    $"No member answers at {address}: {problem} Start it first, and give the address of its peer port."
                )
            )
            : (
                hello.From.Value,
                await ChangeAsync(principal, new MemberChange.Add(hello with { Peers = address }, isLearner), deadline)
            );
    }

    /// <summary>Has the members changed, if this one leads; gives why not, null when the change is in force.</summary>
    public async Task<Failure?> ChangeAsync(Principal principal, MemberChange change, TimeSpan deadline)
    {
        var caller = new CommandTask();
        if (Offer(new ChangeInput(caller, change, principal)) is { } refusal)
        {
            return refusal;
        }

        return await Task.WhenAny(caller.Task, Task.Delay(deadline, _time)) == caller.Task
            ? (await caller.Task).Failure
            : new Failure(
                FailureKind.Unknown,
                "The change was not seen in force before the deadline, and may still come. See 'ordo cluster status'."
            );
    }

    /// <summary>The member has applied a roster, which is told to the others from now on.</summary>
    /// <remarks>Beside the loop, since it is written.</remarks>
    private void Follow(Roster roster)
    {
        lock (_formationLock)
        {
            if (_isClosed)
            {
                return;
            }

            var state = _formation.State;
            _formation.Follow(roster);
            if (_formation.State != state)
            {
                FormationChanged();
            }

            RosterChanged();
            try
            {
                KeepIdentity();
            }
            catch (DiskFullException)
            {
                // The order tells the same again after a restart; it is written with the next change.
            }
            catch (IOException failure)
            {
                Fail(failure);
            }
        }
    }

    private void RosterChanged()
    {
        if (_formation.Identity.Roster is { } roster)
        {
            _links.Follow(roster);
            _peers.CloseAllBut(
                [.. roster.Seats.Where(seat => !seat.IsAwaited).Select(seat => seat.Id)],
                roster.IsSecure
            );
        }
    }
}
