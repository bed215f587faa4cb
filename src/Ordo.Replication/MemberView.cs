using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// The monotonic instant of a turn, and the wall clock, which tells how long a member did not run (PROMISES 4).
/// </summary>
public readonly record struct TurnTime(Instant Now, long UnixMs)
{
    /// <summary>The instant by which the cluster gets older: the same, but where a test moves it by hand.</summary>
    public Instant Aging { get; init; } = Now;
}

/// <summary>What a member shows of itself: a copy, taken after a turn.</summary>
public sealed record MemberView
{
    public required MemberId Self { get; init; }
    public required Term Term { get; init; }
    public required OrderRole Role { get; init; }
    public required MemberId Leader { get; init; }

    public required LogIndex LastIndex { get; init; }
    public required LogIndex FlushedIndex { get; init; }
    public required LogIndex CommitIndex { get; init; }
    public required LogIndex AppliedIndex { get; init; }

    public required ulong Position { get; init; }
    public required StateHash Hash { get; init; }

    public required int PendingCommands { get; init; }
    public required int Sequences { get; init; }
    public required int Keys { get; init; }
    public required int Numbers { get; init; }

    public required int Topics { get; init; }
    public required long TopicBytes { get; init; }

    public required bool DiskHasRoom { get; init; }

    /// <summary>How many ids this member's state has given since the member started.</summary>
    public required long IdsGiven { get; init; }

    /// <summary>Who belongs to the cluster, as far as applied here.</summary>
    public required Roster Roster { get; init; }

    /// <summary>The others, as they last told, and when.</summary>
    public required IReadOnlyDictionary<MemberId, (MemberStatus Status, Instant At)> Others { get; init; }
}
