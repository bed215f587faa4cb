using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Ensures that a leader appends each member's commands once, in order and without gaps.</summary>
/// <remarks>
/// The leader accepts commands only after it has applied the first entry of its term. Its state then includes all
/// commands of earlier terms. The state machine also ignores duplicate and out-of-order commands. This class keeps them
/// from wasting space in the log.
/// </remarks>
internal sealed class ForwardedCommandDeduplicator
{
    private const string MalformedCommandMessage =
        "The leader cannot read this member's commands. "
        + "Check that all members run the same version, and restart this member.";

    private readonly (ulong Incarnation, ulong Number)[] _lastProposedCommandIdByMember = new (ulong, ulong)[
        MemberId.MaxValue + 1
    ];
    private ModuleSet _modules = OrdoModules.Default;
    private Term _acceptingTerm;
    private long _lastStampedClusterTimeMs;

    public bool IsAcceptingInTerm(Term term) => _acceptingTerm == term && term > default(Term);

    public void StartAccepting(Term term, OrdoState state)
    {
        _acceptingTerm = term;
        _modules = state.Modules;
        _lastStampedClusterTimeMs = state.ClusterTimeMs;
        for (var member = 1; member <= MemberId.MaxValue; member++)
        {
            _lastProposedCommandIdByMember[member] = state.GetLastAppliedCommandId(new MemberId(member));
        }
    }

    /// <summary>Proposes the commands that are not in the log yet, and stamps them with the cluster time.</summary>
    /// <returns>The rejection to send to the member that submitted the commands, or null.</returns>
    public ForwardRejected? ProposeOnce(
        RaftMachine raft,
        MemberId origin,
        ForwardedCommands forwarded,
        long clusterTimeMs,
        string? rejectionReason
    )
    {
        ref var lastProposed = ref _lastProposedCommandIdByMember[origin.Value];
        if (forwarded.Incarnation < lastProposed.Incarnation)
        {
            return null; // The member sent these commands before its latest restart.
        }

        var expected = forwarded.Incarnation == lastProposed.Incarnation ? lastProposed.Number + 1 : 1;
        if (forwarded.FirstCommandNumber > expected)
        {
            return Reject(expected, hasMissingCommands: true, reason: null);
        }

        for (var offset = expected - forwarded.FirstCommandNumber; offset < (ulong)forwarded.Commands.Count; offset++)
        {
            var command = forwarded.Commands[(int)offset];
            var number = forwarded.FirstCommandNumber + offset;
            var id = new Origin(origin.WithoutGeneration, forwarded.Incarnation, number);
            if (!CommandCodec.IsValidCommandFromOrigin(id, command.Span, _modules, out var notifiesAllMembers))
            {
                // A malformed command must never reach the log, because no member could apply it.
                return Reject(number, hasMissingCommands: false, MalformedCommandMessage);
            }

            // Stamping a command with the cluster time copies the command, so stamp it only if the time has advanced.
            // For an unstamped command, the state machine uses the time of the latest stamp.
            var hasTimeAdvanced = clusterTimeMs > _lastStampedClusterTimeMs;
            if (
                rejectionReason is not null
                || !raft.TryPropose(
                    origin,
                    hasTimeAdvanced ? CommandCodec.CopyWithClusterTime(command.Span, clusterTimeMs) : command,
                    notifiesAllMembers
                )
            )
            {
                return Reject(number, hasMissingCommands: false, rejectionReason);
            }

            _lastStampedClusterTimeMs = hasTimeAdvanced ? clusterTimeMs : _lastStampedClusterTimeMs;
            lastProposed = (forwarded.Incarnation, number);
        }

        return null;

        ForwardRejected Reject(ulong expectedNumber, bool hasMissingCommands, string? reason) =>
            new(forwarded.Incarnation, forwarded.Attempt, expectedNumber, hasMissingCommands, reason);
    }
}
