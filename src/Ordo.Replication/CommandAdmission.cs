using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// What a leader has put into its log of each origin's commands: each once, and none before a missing one.
/// </summary>
/// <remarks>It opens when the leader has applied the first entry of its own term: then its state covers all that
/// earlier leaders ordered. The state machine makes sure of the same by itself (PROMISES 12); this only keeps needless
/// entries out of the log.</remarks>
internal sealed class CommandAdmission
{
    private const string MalformedCommandMessage =
        "The leader cannot read this member's commands. See that all members run the same version, and restart this one.";

    private readonly (ulong Incarnation, ulong Number)[] _lastAdmitted = new (ulong, ulong)[MemberId.MaxValue + 1];
    private Term _openTerm;
    private long _lastClusterTimeMs;

    public bool IsOpen(Term term) => _openTerm == term && term > default(Term);

    public void Open(Term term, OrdoState state)
    {
        _openTerm = term;
        _lastClusterTimeMs = state.TimeMs;
        for (var member = 1; member <= MemberId.MaxValue; member++)
        {
            _lastAdmitted[member] = state.GetLastApplied(new MemberId(member));
        }
    }

    /// <summary>
    /// Puts commands into the log, with the cluster's age (PROMISES 4). Gives a refusal to send back, or null.
    /// </summary>
    public ForwardRejected? Admit(
        RaftMachine raft,
        MemberId origin,
        ForwardedCommands forwarded,
        long clusterTimeMs,
        string? rejectionReason
    )
    {
        ref var lastAdmitted = ref _lastAdmitted[origin.Value];
        if (forwarded.Incarnation < lastAdmitted.Incarnation)
        {
            return null; // Sent by an earlier life of that member.
        }

        var expected = forwarded.Incarnation == lastAdmitted.Incarnation ? lastAdmitted.Number + 1 : 1;
        if (forwarded.FirstNumber > expected)
        {
            return new ForwardRejected(forwarded.Incarnation, expected, HasMissingCommands: true, Reason: null);
        }

        for (var offset = expected - forwarded.FirstNumber; offset < (ulong)forwarded.Commands.Count; offset++)
        {
            var command = forwarded.Commands[(int)offset];
            if (
                !CommandCodec.IsValidCommandFrom(
                    new Origin(origin.WithoutGeneration, forwarded.Incarnation, forwarded.FirstNumber + offset),
                    command.Span,
                    out var wakesWaiters
                )
            )
            {
                return new ForwardRejected(
                    forwarded.Incarnation,
                    forwarded.FirstNumber + offset,
                    HasMissingCommands: false,
                    MalformedCommandMessage
                ); // It must never reach the log.
            }

            var hasTimeAdvanced = clusterTimeMs > _lastClusterTimeMs; // A thousand times a second at most: the others carry no time.
            if (
                rejectionReason is not null
                || !raft.TryPropose(
                    origin,
                    hasTimeAdvanced ? CommandCodec.WithTime(command.Span, clusterTimeMs) : command,
                    wakesWaiters
                )
            )
            {
                return new ForwardRejected(
                    forwarded.Incarnation,
                    forwarded.FirstNumber + offset,
                    HasMissingCommands: false,
                    rejectionReason
                );
            }

            _lastClusterTimeMs = hasTimeAdvanced ? clusterTimeMs : _lastClusterTimeMs;
            lastAdmitted = (forwarded.Incarnation, forwarded.FirstNumber + offset);
        }

        return null;
    }
}
