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
internal sealed class Admission
{
    private const string Malformed =
        "The leader cannot read this member's commands. See that all members run the same version, and restart this one.";

    private readonly (ulong Boot, ulong Number)[] _admitted = new (ulong, ulong)[MemberId.Max + 1];
    private Term _openIn;
    private long _ageMs;

    public bool IsOpen(Term term) => _openIn == term && term > default(Term);

    public void Open(Term term, OrdoState state)
    {
        _openIn = term;
        _ageMs = state.TimeMs;
        for (var member = 1; member <= MemberId.Max; member++)
        {
            _admitted[member] = state.LastApplied(new MemberId(member));
        }
    }

    /// <summary>
    /// Puts commands into the log, with the cluster's age (PROMISES 4). Gives a refusal to send back, or null.
    /// </summary>
    public ForwardRefused? Admit(
        RaftMachine order,
        MemberId origin,
        ForwardedCommands forwarded,
        long ageMs,
        string? refusal
    )
    {
        ref var admitted = ref _admitted[origin.Value];
        if (forwarded.Boot < admitted.Boot)
        {
            return null; // Sent by an earlier life of that member.
        }

        var expected = forwarded.Boot == admitted.Boot ? admitted.Number + 1 : 1;
        if (forwarded.First > expected)
        {
            return new ForwardRefused(forwarded.Boot, expected, Missing: true, Reason: null);
        }

        for (var skip = expected - forwarded.First; skip < (ulong)forwarded.Commands.Count; skip++)
        {
            var command = forwarded.Commands[(int)skip];
            if (
                !CommandCodec.IsCommandOf(
                    new Origin(origin.Number, forwarded.Boot, forwarded.First + skip),
                    command.Span,
                    out var isNews
                )
            )
            {
                return new ForwardRefused(forwarded.Boot, forwarded.First + skip, Missing: false, Malformed); // It must never reach the log.
            }

            var older = ageMs > _ageMs; // A thousand times a second at most: the others carry no time.
            if (
                refusal is not null
                || !order.TrySubmit(origin, older ? CommandCodec.WithTime(command.Span, ageMs) : command, isNews)
            )
            {
                return new ForwardRefused(forwarded.Boot, forwarded.First + skip, Missing: false, refusal);
            }

            _ageMs = older ? ageMs : _ageMs;
            admitted = (forwarded.Boot, forwarded.First + skip);
        }

        return null;
    }
}
