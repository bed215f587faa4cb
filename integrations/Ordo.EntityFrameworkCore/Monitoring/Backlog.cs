namespace Ordo.EntityFrameworkCore;

/// <summary>The final documents that had no number when one or more databases were last read.</summary>
/// <param name="Failure">Why a database could not be read, or null if the groups are complete.</param>
internal sealed record Backlog(IReadOnlyList<Backlog.Group> Groups, string? Failure)
{
    public static Backlog Empty { get; } = new([], Failure: null);

    public Group? FindOldest(NumberState state) => InState(state).MinBy(group => group.OldestTimestamp);

    public long Count(NumberState state) => InState(state).Sum(group => group.Count);

    public IEnumerable<Group> InState(NumberState state) => Groups.Where(group => group.State == state);

    /// <summary>The documents of one table that have the same tenant, sequence and state.</summary>
    /// <param name="Error">The error of one of them, or null if none has an error.</param>
    internal sealed record Group(
        string? Tenant,
        string Sequence,
        NumberState State,
        long Count,
        long OldestTimestamp,
        string? Error
    );
}
