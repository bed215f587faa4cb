using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// What a leader has put into its log of each origin's commands: each once, and none before a missing one.
/// </summary>
/// <remarks>It opens when the leader has applied the first entry of its own term: then its state covers all that
/// earlier leaders ordered. The state machine makes sure of the same by itself (INVARIANTS 12); this only keeps
/// needless
/// entries out of the log.</remarks>
internal sealed class ForwardedCommandDeduplicator
{
    private const string MalformedCommandMessage =
        "The leader cannot read this member's commands. See that all members run the same version, and restart this one.";

    private readonly (ulong Incarnation, ulong Number)[] _lastAdmittedCommandIdByMember = new (ulong, ulong)[
        MemberId.MaxValue + 1
    ];
    private ModuleSet _modules = OrdoModules.Default;
    private Term _admittingTerm;
    private long _lastStampedClusterTimeMs;

    public bool IsAdmittingInTerm(Term term) => _admittingTerm == term && term > default(Term);

    public void StartAdmitting(Term term, OrdoState state)
    {
        _admittingTerm = term;
        _modules = state.Modules;
        _lastStampedClusterTimeMs = state.ClusterTimeMs;
        for (var member = 1; member <= MemberId.MaxValue; member++)
        {
            _lastAdmittedCommandIdByMember[member] = state.GetLastAppliedCommandId(new MemberId(member));
        }
    }

    /// <summary>
    /// Puts commands into the log, with the cluster's age (INVARIANTS 4). Gives a refusal to send back, or null.
    /// </summary>
    public ForwardRejected? DeduplicateAndPropose(
        RaftMachine raft,
        MemberId origin,
        ForwardedCommands forwarded,
        long clusterTimeMs,
        string? rejectionReason
    )
    {
        ref var lastAdmitted = ref _lastAdmittedCommandIdByMember[origin.Value];
        if (forwarded.Incarnation < lastAdmitted.Incarnation)
        {
            return null; // Sent by an earlier life of that member.
        }

        var expected = forwarded.Incarnation == lastAdmitted.Incarnation ? lastAdmitted.Number + 1 : 1;
        if (forwarded.FirstCommandNumber > expected)
        {
            return new ForwardRejected(forwarded.Incarnation, expected, HasMissingCommands: true, Reason: null);
        }

        for (var offset = expected - forwarded.FirstCommandNumber; offset < (ulong)forwarded.Commands.Count; offset++)
        {
            var command = forwarded.Commands[(int)offset];
            if (
                !CommandCodec.IsValidCommandFromOrigin(
                    new Origin(origin.WithoutGeneration, forwarded.Incarnation, forwarded.FirstCommandNumber + offset),
                    command.Span,
                    _modules,
                    out var notifiesAllMembers
                )
            )
            {
                return new ForwardRejected(
                    forwarded.Incarnation,
                    forwarded.FirstCommandNumber + offset,
                    HasMissingCommands: false,
                    MalformedCommandMessage
                ); // It must never reach the log.
            }

            var hasTimeAdvanced = clusterTimeMs > _lastStampedClusterTimeMs; // A thousand times a second at most: the others carry no time.
            if (
                rejectionReason is not null
                || !raft.TryPropose(
                    origin,
                    hasTimeAdvanced ? CommandCodec.CopyWithClusterTime(command.Span, clusterTimeMs) : command,
                    notifiesAllMembers
                )
            )
            {
                return new ForwardRejected(
                    forwarded.Incarnation,
                    forwarded.FirstCommandNumber + offset,
                    HasMissingCommands: false,
                    rejectionReason
                );
            }

            _lastStampedClusterTimeMs = hasTimeAdvanced ? clusterTimeMs : _lastStampedClusterTimeMs;
            lastAdmitted = (forwarded.Incarnation, forwarded.FirstCommandNumber + offset);
        }

        return null;
    }
}
