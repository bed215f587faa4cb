namespace Ordo.Client.Connections;

/// <summary>The consecutive replies in which a member has reported that it is unavailable.</summary>
/// <remarks>
/// The client leaves a member only after several such replies that also span some time. A member that is briefly
/// overloaded therefore keeps its clients. Reads and writes have separate streaks, because a member with a full disk
/// can still serve reads.
/// </remarks>
internal readonly record struct FailureStreak(int Count, TimeSpan Since)
{
    public const string Description =
        "The member answered several requests in a row by reporting that it is unavailable.";

    public static readonly TimeSpan MinDuration = TimeSpan.FromMilliseconds(100);

    private const int MinCount = 3;

    public FailureStreak Add(TimeSpan now) => new(Count + 1, Count == 0 ? now : Since);

    public bool HasLasted(TimeSpan duration, TimeSpan now) => Count >= MinCount && now - Since >= duration;
}
